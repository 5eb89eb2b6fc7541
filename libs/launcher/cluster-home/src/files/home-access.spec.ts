import { chmodSync, mkdirSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { readState, getStateFile } from './cluster-state.js';
import { HomeAccessError, checkHome, createHome, isOwnHome } from './home-access.js';

describe('readState', () => {
  it('throws instead of reporting "no cluster" if the state file cannot be read', async () => {
    const home = createTestFolder();
    expect(await readState(home)).toBeUndefined();
    // A folder cannot be read like a file. So this fails even for root, although root can read all files.
    mkdirSync(getStateFile(home));
    await expect(readState(home)).rejects.toThrow(
      /cluster\.json cannot be read, so it is unknown whether a cluster runs/,
    );
  });
});

describe('checkHome', () => {
  let home: string;
  beforeEach(() => {
    home = createTestFolder();
  });
  afterEach(() => {
    jest.restoreAllMocks();
  });

  /** Makes the current user appear as another user than the owner of the home folder. */
  const becomeStranger = () => jest.spyOn(process, 'getuid').mockReturnValue(statSync(home).uid + 1);

  it('accepts a home of this user, and one that does not exist yet', () => {
    expect(() => checkHome(home)).not.toThrow();
    expect(() => checkHome(join(home, 'missing'))).not.toThrow();
    expect(isOwnHome(home)).toBe(true);
    expect(isOwnHome(join(home, 'missing'))).toBe(false);
  });

  it('says which folder cannot be created, and how to choose another one', () => {
    const file = join(home, 'file');
    writeFileSync(file, '');
    const create = () => createHome(join(file, '.das'));
    expect(create).toThrow(HomeAccessError);
    expect(create).toThrow(/cannot use the folder .*\/file\/\.das: .*EEXIST/);
  });

  it('reports a folder of /proc, where nothing can be created', () =>
    expect(() => createHome('/proc/nope/.das')).toThrow(/cannot use the folder \/proc\/nope\/\.das: .*ENOENT/));

  it('refuses a home of another user, also behind a link', () => {
    const link = join(home, 'link');
    symlinkSync(home, link);
    becomeStranger();
    for (const path of [home, link]) {
      expect(() => checkHome(path)).toThrow(HomeAccessError);
      expect(() => checkHome(path)).toThrow(/belongs to another user/);
      expect(isOwnHome(path)).toBe(false);
    }
  });

  it.each([0o777, 0o770, 0o757])('refuses a home that other users can write (mode %o)', (mode) => {
    chmodSync(home, mode);
    expect(() => checkHome(home)).toThrow(/other users can write/);
  });

  it('accepts a home that createHome created, with any umask', () => {
    const fresh = join(home, 'a', 'b');
    const umask = process.umask(0);
    try {
      createHome(fresh);
    } finally {
      process.umask(umask);
    }
    expect(() => checkHome(fresh)).not.toThrow();
  });

  it('rejects a file', () => {
    writeFileSync(join(home, 'file'), '');
    mkdirSync(join(home, 'folder'));
    expect(isOwnHome(join(home, 'file'))).toBe(false);
    expect(isOwnHome(join(home, 'folder'))).toBe(true);
  });
});
