// @needs system-python
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { reaperPath } from './program-files.js';

const systemctl = `#!/bin/sh
case "$*" in --user*' das.service' | --system*' old.service') echo Delegate=yes ;; *) echo Delegate=no ;; esac`;

it.each([
  ['/user.slice/user-7.slice/user@7.service/app.slice/das.service', 'True'],
  ['/user.slice/user-7.slice/user@7.service/app.slice/terminal.scope', 'False'],
  ['/system.slice/old.service', 'True'],
])('asks systemd whether it has delegated %s, which has no mark', (path, expected) => {
  const folder = createTestFolder();
  writeFileSync(join(folder, 'systemctl'), systemctl, { mode: 0o755 });
  const program = `import cgroup; print(cgroup.handed_over('${path}'))`;
  const options = { cwd: dirname(reaperPath), env: { PATH: folder }, encoding: 'utf8' } as const;
  expect(execFileSync('/usr/bin/python3', ['-B', '-c', program], options).trim()).toBe(expected);
});
