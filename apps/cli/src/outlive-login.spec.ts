// Scripts stand in for systemd. e2e/src/systems/own-machine.spec.ts uses the real one.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { SystemClock } from '@das/platform/basics';
import { createTestFolder } from '@das/testing/folder';
import { outliveLogin } from './outlive-login.js';

const session = '0::/user.slice/user-7.slice/session-3.scope';
const manager = '0::/user.slice/user-7.slice/user@7.service/app.slice/a.scope';

async function runIn(unit: string, properties: string, replaced = {}) {
  const folder = createTestFolder();
  const file = join(folder, 'cgroup');
  writeFileSync(file, unit);
  const scripts = {
    loginctl: `printf '%s\\n' Name=ann ${properties}`,
    busctl: `case "$*" in *' PIDs au 1 ${process.pid} '*) printf ${manager} >${file} ;; *) exit 1 ;; esac`,
    ...replaced,
  };
  for (const [name, text] of Object.entries(scripts))
    writeFileSync(join(folder, name), `#!/bin/sh\n${text}`, { mode: 0o755 });
  const warning = await outliveLogin({ PATH: folder }, new SystemClock(), file);
  return { warning, unit: readFileSync(file, 'utf8') };
}

it('stays in a session whose processes outlive it', async () => {
  expect(await runIn(session, 'KillUserProcesses=no Linger=no')).toEqual({ unit: session });
});

it('leaves a session that logind would kill', async () => {
  expect(await runIn(session, 'KillUserProcesses=yes Linger=yes')).toEqual({ unit: manager });
});

it.each([
  [session, 'KillUserProcesses=yes'],
  [manager, 'KillUserProcesses=no'],
])('asks for lingering in %s with %s', async (unit, setting) => {
  const warning = expect.stringContaining('run: loginctl enable-linger ann');
  expect(await runIn(unit, `${setting} Linger=no`)).toEqual({ unit: manager, warning });
});

it('warns if it cannot leave the session', async () => {
  const { warning } = await runIn(session, 'KillUserProcesses=yes Linger=yes', { busctl: 'exit 1' });
  expect(warning).toContain('add ann to KillExcludeUsers');
});

it('warns if logind does not answer', async () => {
  const { warning } = await runIn(session, '', { loginctl: 'echo no bus >&2; exit 1' });
  expect(warning).toMatch(/a logout may end .*: no bus$/);
});
