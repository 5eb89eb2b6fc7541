import { findObjects } from '@das/contracts';
import type { NewJob } from '../job-creator.service.js';
import { EarlierResultsService } from './earlier-results.service.js';
import { ReuserService } from './reuser.service.js';

const createSpec = (job: string, from: number, reuse?: string) => ({
  job,
  functions: { map: true },
  input: { kind: 'range', from },
  options: { outputFiles: true, reuse },
});

async function* iterate<T>(...values: T[]): AsyncGenerator<T> {
  yield* values;
}

/** Reuses the value 5, which is the item 5 of the earlier job, and the item 1 of the new one. The earlier job holds the object `own`. */
async function reuse(...listed: object[]) {
  const record = { spec: createSpec('j-old', 0), generation: 1, items: 6, sealed: true };
  const kept = { text: '', objects: [] as string[] };
  const store = {
    readJob: async () => ({ record }),
    retry: (_: number, send: () => unknown) => send(),
    async ask(operation: unknown, { objects = [], heldBy }: { objects?: string[]; heldBy?: string }, raw = '') {
      if (operation === findObjects) return { body: { objects: heldBy === 'j-old' ? [{ sha256: 'own' }] : [] } };
      kept.text += String(raw);
      kept.objects.push(...objects);
      return {};
    },
  };
  const results = { readAll: () => iterate([{ item: 5, result: '25' }]) };
  const files = { list: () => iterate(...listed.map((file) => ({ file: { item: 5, ...file } }))) };
  const earlier = new EarlierResultsService(store as never);
  const variables = { haveEqualValues: () => true };
  const reuser = new ReuserService(store as never, results as never, earlier, files as never, variables as never);
  const job = await reuser.plan({ spec: createSpec('j-new', 4, 'j-old') } as unknown as NewJob);
  await job.prepare?.(2);
  return kept;
}

it('gives a copied file the number that its item has in the new job', async () =>
  expect((await reuse({ path: 'a', bytes: 0 })).text).toBe('25\n{"item":1,"path":"a","bytes":0}\n'));

it('gives the new job no object that a worker has only named', async () =>
  expect((await reuse({ sha256: 'own', bytes: 1 }, { sha256: 'guessed', bytes: 1 })).objects).toEqual(['own']));
