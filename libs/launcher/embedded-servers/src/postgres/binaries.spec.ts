import { mkdir, readFile, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { findPostgres, findPostgresOfVersion } from './binaries.js';

describe('findPostgres', () => {
  let dir: string;
  const install = async (folder: string, programs = ['initdb', 'postgres']): Promise<string> => {
    const bin = join(dir, folder);
    await mkdir(bin, { recursive: true });
    const script = `#!/bin/sh\necho 'postgres (PostgreSQL) ${/\d+/.exec(folder)?.[0]}.1'`;
    for (const program of programs) await writeFile(join(bin, program), script, { mode: 0o755 });
    return bin;
  };

  beforeEach(() => {
    dir = createTestFolder();
  });

  it('prefers DAS_PG_BIN, then the newest version, then the PATH', async () => {
    const fourteen = await install('14/bin');
    await install('9/bin');
    const sixteen = await install('16/bin');
    const other = await install('other-15');
    const search = { installed: dir, path: other };
    expect(await findPostgres(search)).toBe(sixteen);
    expect(await findPostgres({ ...search, installed: join(dir, 'none') })).toBe(other);
    expect(await findPostgres({ installed: join(dir, 'none'), further: [other] })).toBe(other);
    expect(await findPostgres({ ...search, bin: fourteen })).toBe(fourteen);
  });

  it('skips a version that is too old, and refuses it in DAS_PG_BIN', async () => {
    const old = await install('13/bin');
    const search = { installed: dir, further: [await install('other-17')] };
    expect(await findPostgres(search)).toBe(search.further[0]);
    await expect(findPostgres({ ...search, further: [] })).rejects.toThrow('Postgres 14 or newer is not installed');
    await expect(findPostgres({ ...search, bin: old })).rejects.toThrow('has Postgres 13, and DAS Node needs 14');
  });

  it('finds the version of the data in any place, and names the command that installs a missing one', async () => {
    const folders = ['bin-7', '9/bin', 'path-5', 'further-4'];
    const [bin, debian, path, further] = await Promise.all(folders.map((folder) => install(folder)));
    const broken = await install('8/bin');
    await writeFile(join(broken, 'postgres'), '#!/bin/sh\nexit 127');
    const find = (version: number) =>
      findPostgresOfVersion(version, { bin, installed: dir, path, further: [further!] });
    expect(await Promise.all([7, 9, 5, 4].map(find))).toEqual([bin, debian, path, further]);
    await expect(find(8)).rejects.toMatchObject({
      version: 8,
      hint: 'das doctor --install',
    });
  });

  it('runs an unchanged program only once', async () => {
    const bin = await install('9/bin');
    await writeFile(join(bin, 'postgres'), `#!/bin/sh\necho 9 | tee -a ${dir}/runs`);
    for (let times = 0; times < 2; times += 1) await findPostgresOfVersion(9, { bin });
    expect(await readFile(join(dir, 'runs'), 'utf8')).toBe('9\n');
  });

  it('skips folders without initdb, and follows links on the PATH', async () => {
    const real = await install('real-15');
    await install('17/bin', ['postgres']);
    const links = join(dir, 'links');
    await mkdir(links);
    await symlink(join(real, 'postgres'), join(links, 'postgres'));
    expect(await findPostgres({ installed: dir, path: links })).toBe(real);
  });

  it('explains how to install Postgres if it is missing', async () => {
    const hint = 'das doctor --install';
    await expect(findPostgres({ installed: dir, path: dir, further: [] })).rejects.toMatchObject({ hint });
    await expect(findPostgres({ bin: dir })).rejects.toThrow(/initdb or postgres is missing/);
  });
});
