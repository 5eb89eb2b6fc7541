import { Scenario, createJobRecord } from '../../testing/assigner.scenario.js';

it('a leader without the extension fails a job that needs it, and assigns none of its items', () => {
  const plan = Scenario.withNode(2).load(createJobRecord('j', 10, { spec: { workspace: { id: 'a'.repeat(64) } } }));
  expect(plan.attempts).toEqual([]);
  expect(plan.advances).toMatchObject([{ to: 'failed', failure: { message: expect.stringContaining('extension') } }]);
});
