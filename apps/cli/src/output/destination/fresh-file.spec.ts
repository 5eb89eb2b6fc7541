import { type Stats, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { createFreshFile } from './fresh-file.js';

it('a temporary file is deleted if it cannot get the mode of the existing file', async () => {
  const folder = createTestFolder();
  // Simulates a file system that does not support modes: reading the mode throws after the temporary file was created.
  const before = Object.create(statSync(folder), {
    mode: {
      get: () => {
        if (readdirSync(folder).length > 0) throw new Error('no modes here');
        return 0o600;
      },
    },
  }) as Stats;
  await expect(createFreshFile(join(folder, 'r'), before)).rejects.toThrow('no modes here');
  expect(readdirSync(folder)).toEqual([]);
});
