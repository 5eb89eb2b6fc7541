import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { SystemdService } from './systemd.js';

it.each([
  ['yes', true],
  ['no', false],
])('a user who may not change Linger=%s lingers: %s', async (value, expected) => {
  const folder = createTestFolder();
  writeFileSync(join(folder, 'loginctl'), `#!/bin/sh\n[ $1 = show-user ] && echo Linger=${value}`, { mode: 0o755 });
  expect(await new SystemdService('das', false, { PATH: folder }).enableLingering('ann')).toBe(expected);
});
