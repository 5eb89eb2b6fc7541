import { limits } from '@das/contracts';
import { parseJobId, parseNodeId } from '@das/kernel';
import { Scenario } from '../../../testing/assigner.scenario.js';
import { mustSave } from '../plan.js';

it('saves many long reasons in several plans, because a request has a maximum size', () => {
  const cluster = new Scenario();
  const fit = { kind: 'left', reason: { message: 'x'.repeat(limits.messageChars) } } as const;
  for (let index = 0; index < 20; index += 1)
    cluster.state.outbox.unsavedFits.push({ job: parseJobId('j'), node: parseNodeId(`lab-${index}`), fit });
  const first = cluster.do({ kind: 'tick' });
  expect(first.fits.length).toBe(16);
  expect(mustSave(first)).toBe(true);
  expect(cluster.state.outbox.isPlanFull).toBe(true);
  expect({ fits: cluster.do({ kind: 'tick' }).fits.length, isPlanFull: cluster.state.outbox.isPlanFull }).toEqual({
    fits: 4,
    isPlanFull: false,
  });
});
