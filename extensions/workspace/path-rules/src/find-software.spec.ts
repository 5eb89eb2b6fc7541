import { existsSync, mkdirSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { splitShellWords } from '@das/local-workspaces';
import { askPythons } from './find-software.js';
import { readProject } from './read-path-rules.js';

let root: string;
beforeEach(() => {
  root = realpathSync(createTestFolder());
});

function write(files: Record<string, string>): void {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    writeFileSync(join(root, name), text, { mode: 0o755 });
  }
}

async function findPackages(shellText: string, PATH: string): Promise<string[]> {
  const code = { language: 'command', filename: 'command', digest: '' } as const;
  const job = { folder: root, code, variables: { HOME: root, PATH }, shellText };
  return (await askPythons(job, splitShellWords(shellText))).imported
    .filter(Boolean)
    .map((path) => relative(root, path));
}

it('finds no project in the home', () =>
  expect(readProject({ folder: root, variables: { HOME: root } })).toBeUndefined());

it('finds the packages of the Python that a program in shell text uses', async () => {
  write({ 'bin/tool': '#!/usr/bin/env python3\n', 'bin/python3': `#!${root}/bin/sh\necho ${root}/lib/site-packages` });
  symlinkSync('/bin/sh', join(root, 'bin/sh'));
  expect(await findPackages('x=$(tool "fit.R" {})|cat', `${root}/bin`)).toEqual(['lib/site-packages']);
});

it.each([
  ['grep -c x {}', false],
  ['./ls grep v/bin/python3', false],
  ['nice v/bin/python3 fit.py', false],
  ['python3 --version; ls grep', false],
  ['v/bin/python3 fit.py', true],
  ['ls | ./grep', true],
])('starts an interpreter of the folder only if the shell does: %j', async (shellText, isStarted) => {
  write({
    grep: '#!v/bin/python3\n',
    'v/pyvenv.cfg': '',
    'v/bin/python3': `#!/bin/sh\n: > ${root}/started; echo ${root}/v/lib/python3.12/site-packages`,
    'v/lib/python3.12/site-packages/a.py': '',
  });
  const packages = await findPackages(shellText, '/usr/bin');
  expect(existsSync(join(root, 'started'))).toBe(isStarted);
  expect(packages.includes('v/lib/python3.12/site-packages')).toBe(isStarted);
});
