import { mkdirSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { findProgram, findShellProgram, listBrewFolders, listProgramFolders } from './find-program.js';

describe('findProgram', () => {
  it.each(['own/bin', `own/some-1.0-${process.arch}-0f/bin`, 'brew/bin', 'brew/opt/postgresql@17/bin'])(
    'searches %s',
    (folder) => {
      const home = createTestFolder();
      const file = join(home, folder, 'some-program');
      mkdirSync(dirname(file), { recursive: true });
      writeFileSync(file, '', { mode: 0o755 });
      const folders = listProgramFolders({ DAS_PROGRAMS_DIR: join(home, 'own'), HOMEBREW_PREFIX: join(home, 'brew') });
      expect(findProgram('some-program', '', folders)).toBe(file);
    },
  );

  it('prefers the newest download, and skips those for other architectures', () => {
    const folder = createTestFolder();
    const ids = [`postgres-17.10-${process.arch}-0f`, `postgres-17.9-${process.arch}-0f`];
    for (const id of [...ids, 'postgres-18.1-other-0f']) mkdirSync(join(folder, id));
    const found = listProgramFolders({ DAS_PROGRAMS_DIR: folder }).filter((path) =>
      path.startsWith(`${folder}/postgres`),
    );
    expect(found).toEqual(ids.map((id) => join(folder, id, 'bin')));
  });

  it('skips a relative entry of PATH, unlike a shell', () => {
    const file = join(createTestFolder(), 'some-program');
    writeFileSync(file, '', { mode: 0o755 });
    expect(findProgram('some-program', relative('.', dirname(file)), [])).toBeUndefined();
    const found = ['.', '/usr/bin:', '/usr/bin'].map((path) => findShellProgram('some-program', dirname(file), path));
    expect(found).toEqual([file, file, undefined]);
  });

  it('does not search the Homebrew of another user', () => {
    const prefix = createTestFolder();
    const { uid } = statSync(prefix);
    expect(listBrewFolders({}, prefix, uid)).toContain(join(prefix, 'bin'));
    expect(listBrewFolders({}, prefix, uid + 1)).toEqual([]);
  });
});
