import { type Stats, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { createFreshFile, discard } from './fresh-file.js';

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

// Not even root can set this ID.
const refusedId = -2;

it.each([
  { lost: 'uid', mode: 0o664 },
  { lost: 'gid', mode: 0o644 },
])('a file that cannot keep its $lost gives no other group more rights', async ({ lost, mode }) => {
  const folder = createTestFolder();
  const before = Object.assign(statSync(folder), { mode: 0o664, [lost]: refusedId });
  const fresh = await createFreshFile(join(folder, 'r'), before);
  const after = statSync(fresh.path);
  await discard(fresh);
  expect(after.mode & 0o777).toBe(mode);
});
