import { statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ObjectCache } from '@das/objects';
import { createTestFolder } from '@das/testing/folder';
import { WorkerFiles } from './worker-files.js';

it('files with the same content keep their own times, and are links if the time permits it', async () => {
  const folder = createTestFolder();
  const path = join(folder, 'data');
  writeFileSync(path, 'x');
  const cache = {
    lease: async () => ({ path, bytes: 1, release: () => undefined }),
    space: { use: (_: number, write: () => Promise<void>) => write() },
  } as unknown as ObjectCache;
  const files = new WorkerFiles(folder, cache, true);
  const times = [1_001, 2_002, 1_001];
  for (const [item, modifiedMs] of times.entries()) await files.add(item, 'a', '', { modifiedMs });
  const found = times.map((_, item) => statSync(join(folder, String(item), 'a')));
  expect(found.map(({ mtimeMs }) => Math.round(mtimeMs))).toEqual(times);
  // Without the time of creation, all files are copies.
  expect(statSync(path).nlink).toBe(statSync(path).birthtimeMs > 0 ? 3 : 1);
});
