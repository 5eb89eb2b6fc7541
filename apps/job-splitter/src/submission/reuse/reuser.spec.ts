import type { NewJob } from '../job-creator.js';
import { Reuser } from './reuser.js';

const createSpec = (job: string, from: number, reuse?: string) => ({
  job,
  functions: { map: true },
  input: { kind: 'range', from },
  options: { outputFiles: true, reuse },
});

async function* iterate<T>(...values: T[]): AsyncGenerator<T> {
  yield* values;
}

it('gives a copied file the number that its item has in the new job', async () => {
  // The value 5 is the item 5 of the earlier job, and the item 1 of the new one.
  const record = { spec: createSpec('j-old', 0), generation: 1, items: 6, sealed: true };
  let kept = '';
  const store = {
    readJob: async () => ({ record }),
    retry: (_: number, send: () => unknown) => send(),
    ask: async (_: unknown, __: unknown, raw = '') => void (kept += String(raw)),
  };
  const results = { readAll: () => iterate([{ item: 5, result: '25' }]) };
  const files = { list: () => iterate({ file: { item: 5, path: 'a', bytes: 0 } }) };
  const reuser = new Reuser(store as never, results as never, files as never, { haveEqualValues: () => true } as never);
  const job = await reuser.plan({ spec: createSpec('j-new', 4, 'j-old') } as unknown as NewJob);
  await job.prepare?.(2);
  expect(kept).toBe('25\n{"item":1,"path":"a","bytes":0}\n');
});
