import type { JobSpec } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { Scenario, createHeartbeat, createJobRecord } from '../../testing/assigner.scenario.js';

/** Starts the only item of a job on a node with a sandbox. */
function start(network: boolean, spec: Partial<JobSpec> = {}) {
  const s = new Scenario();
  const sendHeartbeat = (epoch = 'e1') =>
    s.do({
      kind: 'heartbeat',
      heartbeat: { ...createHeartbeat(parseNodeId('node-1'), 1, []), sandbox: 'bwrap', epoch },
    });
  sendHeartbeat();
  const record = createJobRecord('job', 1, { spec });
  const [attempt] = s.load({
    ...record,
    spec: { ...record.spec, options: { ...record.spec.options, network } },
  }).attempts;
  const listRepeats = () => s.plans.flatMap(({ attempts }) => attempts.flatMap(({ repeat }) => repeat ?? []));
  return { s, attempt: attempt!, sendHeartbeat, listRepeats };
}

describe.each([
  [true, ['lost']],
  [false, []],
])('a job with network: %j has the repeats %j', (network, repeats) => {
  it('after a restart of its node', () => {
    const { s, sendHeartbeat, listRepeats } = start(network);
    for (let beat = 0; beat < 4 && listRepeats().length === 0; beat += 1) {
      s.wait(1_000);
      sendHeartbeat('e2');
    }
    expect(listRepeats()).toEqual(repeats);
  });

  it('after a restore', () => expect(start(network, { isRestored: true }).listRepeats()).toEqual(repeats));
});

it.each([
  [true, ['lost']],
  [undefined, []],
])('after a node has returned a part with mayHaveEffects: %j, the repeats are %j', (mayHaveEffects, repeats) => {
  const { s, attempt, sendHeartbeat, listRepeats } = start(true);
  s.finish(attempt, { outcome: 'abandoned', mayHaveEffects } as never);
  s.wait(2_000);
  sendHeartbeat();
  expect(s.plans.flatMap(({ attempts }) => attempts).length).toEqual(2);
  expect(listRepeats()).toEqual(repeats);
});
