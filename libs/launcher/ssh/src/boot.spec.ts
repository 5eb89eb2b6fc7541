import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync, readdirSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import process from 'node:process';
import { locateFile } from '@das/kernel/installation';
import { createTestFolder } from '@das/testing/folder';

/** Runs `prepare` in a home with the folder `a/b`, and returns the first reply of scripts/boot.sh. */
function boot(prepare: string, folder = 'a/b', more = {}) {
  const home = realpathSync(createTestFolder());
  execFileSync('sh', ['-ec', `umask 022; chmod 755 .; mkdir -p a/b; ${prepare}`], { cwd: home });
  const env = { PATH: '/usr/bin:/bin', HOME: home, MARK: 'mark', NODE: 'lab', FOLDER: folder, ...more };
  const input = readFileSync(locateFile('libs/launcher/ssh/scripts/boot.sh'));
  const { stdout } = spawnSync('sh', { env, input, encoding: 'utf8' });
  return { reply: stdout.trim().replace(home, '~'), left: readdirSync(join(home, 'a/b')) };
}

/** Only root can give a folder away. */
const ifRoot = <T>(...cases: T[]): T[] => (process.getuid?.() === 0 ? cases : []);

it.each([
  ['chmod 777 a/b', 'a/b', 'a/b'],
  ['chmod 777 a', 'a/b/new', 'a'],
  ['chmod 777 a; ln -s a/b link', 'link', 'a'],
  ['chmod 777 a; ln -s a/b .cache', '', 'a'],
  ...ifRoot(['chgrp 4321 a/b; chmod 2775 a/b', 'a/b', 'a/b'], ['chown 4321 a; chmod 1777 a', 'a/b', 'a']),
])('refuses a folder that another user can rename, and leaves nothing: %s', (prepare, folder, shared) =>
  expect(boot(prepare, folder)).toEqual({ reply: `mark error shared ~/${shared}`, left: [] }),
);

it.each(['chmod 1777 a/b', ...ifRoot('chmod 775 a')])('accepts a folder that only its user can rename: %s', (prepare) =>
  expect(boot(prepare).reply).toMatch(/^mark hello/),
);

it('ignores the options that the account has for Node.js and Python', () => {
  const account = {
    NODE_OPTIONS: '--require /missing',
    PYTHONHOME: '/missing',
    PATH: `${dirname(process.execPath)}:/usr/bin:/bin`,
  };
  const { reply } = boot('true', 'a/b', { ...account, NODE_JS_MIN: '0' });
  expect(reply).toMatch(/^mark hello \S+ -,node/);
});
