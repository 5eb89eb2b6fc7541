import { readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import type { LaunchContext } from '@das/sandbox';
import { openStateFile } from './state-file.js';

it('the position of a worker can still be read after the state file is closed', async () => {
  const folder = createTestFolder();
  const state = await openStateFile({ folder } as LaunchContext);
  const [name = ''] = await readdir(folder);
  // Item 3, after 7 steps of progress.
  await writeFile(join(folder, name), Buffer.from(BigUint64Array.of(3n, 0n, 0n, 2n ** 64n - 1n, 7n).buffer), {
    flag: 'r+',
  });
  await state.close();
  expect(state.readPosition()).toEqual({ item: 3, counter: 7 });
});
