import { shareRuns } from './share-runs.js';

it('gives the calls during a run the next run, also after a failure', async () => {
  const later: Array<Promise<number>> = [];
  let runs = 0;
  const call: () => Promise<number> = shareRuns(async () => {
    if ((runs += 1) > 1) return runs;
    later.push(call(), call());
    throw new Error('first');
  });
  await expect(call()).rejects.toThrow('first');
  expect([...(await Promise.all(later)), await call()]).toEqual([2, 2, 3]);
});
