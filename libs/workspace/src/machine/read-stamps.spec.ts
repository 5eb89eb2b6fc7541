import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  realpathSync,
  rmSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { findSoftware } from './find-software.js';
import { readStamps } from './read-stamps.js';

let root: string;
beforeEach(() => void (root = realpathSync(mkdtempSync(join(tmpdir(), 'das-stamps-')))));
afterEach(() => rmSync(root, { recursive: true }));

function write(files: Record<string, string>): void {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    writeFileSync(join(root, name), text, { mode: 0o755 });
  }
}

const shorten = (paths: readonly string[]): string[] => paths.map((path) => relative(root, path)).sort();

describe('the stamps of a project', () => {
  const read = (filesMax?: number) =>
    readStamps(
      { project: join(root, 'p'), programs: [], packages: [], exempt: new Set([join(root, 'p/input')]) },
      filesMax,
    );

  it('cover hidden files, links and any name, but not .git and __pycache__', () => {
    write({ 'p/.env': '', 'p/a/b': '', 'p/.git/index': '', 'p/a/__pycache__/b.pyc': '' });
    symlinkSync('.', join(root, 'p/loop'));
    writeFileSync(Buffer.concat([Buffer.from(join(root, 'p/x')), Buffer.of(0xff)]), '');
    expect(shorten(Object.keys(read() ?? {}))).toEqual(['p/.env', 'p/a/b', 'p/input', 'p/loop', 'p/x\ufffd']);
  });

  it('change with the target of a link', () => {
    write({ 'p/a': '', outside: '' });
    symlinkSync('../outside', join(root, 'p/link'));
    const before = read();
    utimesSync(join(root, 'outside'), 1, 1);
    expect(read()).not.toEqual(before);
  });

  it('have a limit, to which inputs do not count', () => {
    write({ 'p/a': '', 'p/b': '', 'p/input': '' });
    expect([read(2)?.[join(root, 'p/input')], read(1)]).toEqual([null, undefined]);
  });
});

it('finds the programs of shell text and the packages of their Python, and no project in the home', async () => {
  write({
    'bin/tool': '#!/usr/bin/env python3\n',
    'bin/python3': `#!${root}/bin/sh\necho /usr/lib; echo ${root}/lib/site-packages`,
    'bin/unused': '',
    'lib/site-packages/a.py': '',
    'fit.R': '',
    'other.R': '',
  });
  symlinkSync('/bin/sh', join(root, 'bin/sh'));
  const code = { language: 'command', filename: 'command', digest: '' } as const;
  const job = { folder: root, code, variables: { HOME: root, PATH: `${root}/bin` } };
  const { project, programs, packages } = await findSoftware({
    ...job,
    resumable: { variables: '', submittedAt: 0, shellText: 'x=$(tool "fit.R" {})|cat ~/other.R' },
  });
  expect([project, shorten(programs), shorten(packages)]).toEqual([
    undefined,
    ['bin/python3', 'bin/tool', 'fit.R', 'other.R'],
    ['lib/site-packages'],
  ]);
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
  const { packages } = await findSoftware({
    folder: root,
    code: { language: 'command', filename: 'command', digest: '' },
    variables: { HOME: root, PATH: '/usr/bin' },
    resumable: { variables: '', submittedAt: 0, shellText },
  });
  expect(existsSync(join(root, 'started'))).toBe(isStarted);
  expect(shorten(packages)).toContain('v/lib/python3.12/site-packages');
});
