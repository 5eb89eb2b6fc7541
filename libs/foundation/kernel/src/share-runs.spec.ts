import { shareBatches, shareRuns } from './share-runs.js';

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

it('keeps a task that may not join a batch for the next one, and gives each task its own result', async () => {
  const batches: string[][] = [];
  const run = async (batch: string[]) => (batches.push(batch), batch.map((task) => task.toUpperCase()));
  const submit = shareBatches(run, { mayJoin: (batch, task) => !batch.includes(task) });
  expect(await Promise.all(['a', 'a', 'b'].map(submit))).toEqual(['A', 'A', 'B']);
  expect(batches).toEqual([['a', 'b'], ['a']]);
});

it('limits the number and the size of the tasks in a batch, and keeps the order of equal keys', async () => {
  const batches: string[][] = [];
  const submit = shareBatches(async (batch: string[]) => (batches.push(batch), batch), {
    tasksMax: 3,
    size: { max: 6, of: (task) => task.length },
    getKey: (task) => task.charAt(0),
  });
  await Promise.all(['a', 'bbbbbbb', 'b', 'c', 'd', 'e'].map(submit));
  expect(batches).toEqual([['a', 'c', 'd'], ['bbbbbbb'], ['b', 'e']]);
});

it('starts the next batch while a result of the last one is still a promise', async () => {
  const slow = Promise.withResolvers<string>();
  const submit = shareBatches<string, string>(async (batch) =>
    batch.map((task) => (task === 'slow' ? slow.promise : task)),
  );
  const first = submit('slow');
  await Promise.resolve();
  expect(await submit('fast')).toBe('fast');
  slow.reject(new Error('late'));
  await expect(first).rejects.toThrow('late');
});
