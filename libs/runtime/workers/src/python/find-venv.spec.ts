// @tier release
// @needs system-python
import { execFileSync } from 'node:child_process';
import { chmod, mkdir, rename, rm, symlink, unlink, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import process from 'node:process';
import { NotStartedError } from '@das/sandbox';
import { needs } from '@das/testing/run';
import { VenvFolder } from '../testing/venvs.js';
import { findVenv } from './find-venv.js';

const system = ['/usr'];

describe('the virtual environment of a job', () => {
  needs('python');
  let venvs: VenvFolder;
  let green: string;
  let readable: string[];
  beforeEach(async () => {
    venvs = await VenvFolder.make();
    green = await venvs.venv('permitted/green');
    readable = [...system, join(venvs.root, 'permitted')];
  });
  afterEach(() => venvs.close());
  const getRefusal = (folder: string) =>
    findVenv(folder, readable).then(
      () => [],
      (error: Error & { code: string; failure: string; hint: string }) => [error.failure, error.message, error.hint],
    );

  it('is found with its own interpreter if scripts can read it', async () => {
    expect(await findVenv(green, readable)).toMatchObject({ folder: green, interpreter: join(green, 'bin/python3') });
    expect(await findVenv(green, undefined)).toMatchObject({ folder: green });
  });

  it('has another key after it was created again', async () => {
    const { key } = await findVenv(green, readable);
    expect((await findVenv(green, readable)).key).toBe(key);
    await utimes(join(green, 'pyvenv.cfg'), 1, 1);
    expect((await findVenv(green, readable)).key).not.toBe(key);
  });

  it('has the path that scripts see, also through links', async () => {
    const shown = join(venvs.root, 'shown');
    await symlink(join(venvs.root, 'permitted'), shown);
    readable = [...system, shown];
    await symlink(green, join(venvs.root, 'way'));
    const { folder } = await findVenv(join(venvs.root, 'way'), readable);
    expect(folder).toBe(join(shown, 'green'));
  });

  it.each([
    ['a folder next to the permitted one', 'permitted-not/green'],
    ['a missing folder', 'elsewhere/none'],
  ])('is rejected if scripts cannot read it, without revealing whether it exists: %s', async (_, name) => {
    const folder = join(venvs.root, name);
    if (name.endsWith('green')) await mkdir(join(venvs.root, 'permitted-not')).then(() => rename(green, folder));
    expect(await getRefusal(folder)).toEqual([
      'VENV_UNAVAILABLE',
      `scripts may not read the virtual environment ${folder}`,
      `the operator of the node can permit it with DAS_SCRIPT_READ_PATHS: add ${folder} or one of its parent folders, and restart the node`,
    ]);
  });

  it.each([
    ['a link to an outside folder', '/etc'],
    ['a link to a missing outside folder', '/root/none'],
    ['a link with a relative path to the outside', '../../../etc/none'],
  ])('is rejected by the target of its path: %s', async (_, to) => {
    const folder = join(venvs.root, 'permitted', 'link');
    await symlink(to, folder);
    expect((await getRefusal(folder))[1]).toBe(`scripts may not read the virtual environment ${folder}`);
  });

  it('is rejected with a message if it does not exist, or is not a virtual environment', async () => {
    const none = join(venvs.root, 'permitted', 'none');
    expect(await getRefusal(none)).toEqual([
      'VENV_UNAVAILABLE',
      `there is no folder ${none}`,
      expect.stringContaining(`-m venv ${none}`),
    ]);
    await unlink(join(green, 'pyvenv.cfg'));
    expect((await getRefusal(green))[1]).toBe(`${green} is not a virtual environment: it has no pyvenv.cfg`);
  });

  it.each([
    ['is missing', '/usr/bin/python3.99', 'does not exist: /usr/bin/python3.99'],
    ['is where scripts may not read', '/etc/passwd', 'may not read the Python that the virtual environment'],
    [
      'may be missing where scripts may not read',
      '/root/python3.99',
      'may not read the Python that the virtual environment',
    ],
  ])('is rejected if its original interpreter %s', async (_, target, words) => {
    for (const name of ['python', 'python3']) {
      await rm(join(green, 'bin', name));
      await symlink(target, join(green, 'bin', name));
    }
    expect((await getRefusal(green))[1]).toContain(words);
  });

  it.each([
    ['is missing', '/usr/none/bin', 'does not exist: /usr/none/bin'],
    ['is where scripts may not read', '/root', 'may not read the Python that the virtual environment'],
  ])('is rejected if its home folder %s', async (_, home, words) => {
    await venvs.write('permitted/green/pyvenv.cfg', `home = ${home}\nversion = 3.11\n`);
    expect((await getRefusal(green))[1]).toContain(words);
  });

  it('is rejected with the folder of the installation if scripts cannot read that folder', async () => {
    await venvs.write('permitted/green/pyvenv.cfg', 'home = /opt/python/3.12/bin\nversion = 3.12\n');
    for (const name of ['python', 'python3']) {
      await rm(join(green, 'bin', name));
      await symlink('/opt/python/3.12/bin/python3.12', join(green, 'bin', name));
    }
    expect((await getRefusal(green))[2]).toContain('DAS_SCRIPT_READ_PATHS: add /opt/python/3.12 or ');
  });

  it('accepts a conda environment, if it has a Python', async () => {
    await unlink(join(green, 'pyvenv.cfg'));
    await mkdir(join(green, 'conda-meta'));
    expect(await findVenv(green, readable)).toMatchObject({ interpreter: join(green, 'bin/python3'), isConda: true });
    await unlink(join(green, 'bin/python3'));
    expect((await getRefusal(green))[1]).toBe(`the conda environment ${green} has no Python`);
  });

  describe('with a pyvenv.cfg that', () => {
    const config = (): string => join(green, 'pyvenv.cfg');
    const leadsTo = async (target: string): Promise<void> => {
      await unlink(config());
      await symlink(target, config());
    };

    it('is a pipe is rejected without waiting', async () => {
      await unlink(config());
      execFileSync('mkfifo', [config()]);
      const words = `${green} is not a virtual environment: its pyvenv.cfg is not a regular file`;
      expect((await getRefusal(green))[1]).toBe(words);
      readable = [venvs.root];
      expect((await getRefusal(green))[1]).toBe(words);
    });

    it.each([
      ['is a folder', (path: string) => mkdir(path)],
      ['is a device', (path: string) => symlink('/dev/null', path)],
    ])('%s is rejected', async (_, make) => {
      await unlink(config());
      await make(config());
      await expect(findVenv(green, undefined)).rejects.toThrow('its pyvenv.cfg is not a regular file');
    });

    it('links to an unreadable folder is rejected with the same message, whether the target exists or not', async () => {
      await writeFile(join(venvs.root, 'secret'), 'home = /root/secret\n');
      const answers = [];
      for (const name of ['secret', 'none']) {
        await leadsTo(join(venvs.root, name));
        answers.push(await getRefusal(green));
      }
      expect(answers[0]?.[1]).toBe(`scripts may not read the pyvenv.cfg of the virtual environment ${green}`);
      expect(answers[0]).toEqual(answers[1]);
      expect(String(answers[0])).not.toContain('secret');
    });

    it('is large is read only up to 64 KiB', async () => {
      await writeFile(config(), `home${' '.repeat(60_000)}x\nHome = /usr/none\n`);
      expect((await getRefusal(green))[1]).toContain('does not exist: /usr/none');
      await writeFile(config(), `${'#'.repeat(64 * 1024)}\nhome = /usr/none\n`);
      expect(await findVenv(green, readable)).toMatchObject({ folder: green });
    });

    it.each(['/usr/\0', `/${'x'.repeat(5_000)}`, `/usr/${'x'.repeat(300)}`])(
      'contains an invalid home path is rejected',
      async (home) => {
        await writeFile(config(), `home = ${home}\n`);
        expect((await getRefusal(green))[0]).toBe('VENV_UNAVAILABLE');
      },
    );

    it('cannot be read at the moment may be read later', async () => {
      // The beginning of a process's memory is never mapped. So a read at the start of this file fails with EIO.
      await leadsTo('/proc/self/mem');
      await expect(findVenv(green, undefined)).rejects.toThrow(NotStartedError);
      await expect(findVenv(green, undefined)).rejects.toThrow('pyvenv.cfg cannot be accessed at the moment (EIO)');
    });
  });

  describe('in a folder that the node cannot read', () => {
    const own = process.geteuid?.() ?? 0;
    beforeEach(async () => {
      await chmod(join(venvs.root, 'permitted'), 0);
      process.seteuid?.(own === 0 ? 65_534 : own);
    });
    afterEach(async () => {
      process.seteuid?.(own);
      await chmod(join(venvs.root, 'permitted'), 0o755);
    });

    it('may be readable later, if scripts can read the folder', async () => {
      await expect(findVenv(green, readable)).rejects.toThrow(NotStartedError);
      await expect(findVenv(green, undefined)).rejects.toThrow(`${green} cannot be accessed at the moment (EACCES)`);
    });

    it('is rejected if scripts cannot read the folder either', async () => {
      readable = system;
      expect((await getRefusal(green))[1]).toBe(`scripts may not read the virtual environment ${green}`);
    });
  });
});
