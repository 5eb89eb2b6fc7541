import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  createReadStream,
  lstatSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { createTestFolder } from '@das/testing/folder';
import { OutputClosedError, OutputError } from '../../process-io.js';
import { checkOutput, openDestination } from './destination.js';

describe('the destination of a result', () => {
  let cwd: string;
  let printed: string;
  beforeEach(() => {
    cwd = createTestFolder();
    printed = '';
  });

  const at = (name: string): string => join(cwd, name);
  const io = () => ({
    cwd,
    out: async (data: string | Uint8Array) => {
      printed += String(data);
    },
  });
  async function write(output: string, content = 'new\n'): Promise<void> {
    const into = await openDestination(output, io());
    await into.write(Buffer.from(content));
    await into.finish();
  }

  it('is a file that appears when it is complete', async () => {
    const into = await openDestination('r', io());
    await into.write(Buffer.from('1\n'));
    expect(() => readFileSync(at('r'))).toThrow('ENOENT');
    await into.finish();
    expect(readFileSync(at('r'), 'utf8')).toBe('1\n');
    expect(readdirSync(cwd)).toEqual(['r']);
  });

  it('keeps its content if the result is discarded', async () => {
    writeFileSync(at('r'), 'old');
    const into = await openDestination('r', io());
    await into.write(Buffer.from('half'));
    await into.abandon();
    expect(readFileSync(at('r'), 'utf8')).toBe('old');
    expect(readdirSync(cwd)).toEqual(['r']);
  });

  it('has the mode of the file that it replaces', async () => {
    writeFileSync(at('r'), 'old');
    chmodSync(at('r'), 0o640);
    await write('r');
    expect(statSync(at('r')).mode & 0o7777).toBe(0o640);
    expect(readFileSync(at('r'), 'utf8')).toBe('new\n');
  });

  it('may have a name of the maximum length', async () => {
    await write('r'.repeat(255));
    expect(readdirSync(cwd)).toEqual(['r'.repeat(255)]);
  });

  it('is unchanged after a check', async () => {
    writeFileSync(at('r'), 'old');
    await checkOutput('r', io());
    await checkOutput('s', io());
    expect(readFileSync(at('r'), 'utf8')).toBe('old');
    expect(readdirSync(cwd)).toEqual(['r']);
  });

  describe('in a folder of another user', () => {
    const mine = process.geteuid?.() ?? 0;
    beforeEach(() => {
      writeFileSync(at('r'), 'old');
      chmodSync(at('r'), 0o666);
      chmodSync(cwd, 0o555);
      // Continue as an ordinary user, because file modes do not restrict root.
      if (mine === 0) process.seteuid?.(65_534);
    });
    afterEach(() => {
      if (mine === 0) process.seteuid?.(mine);
      chmodSync(cwd, 0o755);
    });

    it('is overwritten after the result is complete, if the existing file is writable', async () => {
      await checkOutput('r', io());
      const into = await openDestination('r', io());
      await into.write(Buffer.from('new\n'));
      expect(readFileSync(at('r'), 'utf8')).toBe('old');
      await into.finish();
      expect(readFileSync(at('r'), 'utf8')).toBe('new\n');
      expect(readdirSync(cwd)).toEqual(['r']);
    });

    it('is rejected with the name of the folder if it is a new file', async () => {
      const message = `s cannot be written (cannot create a file in ${cwd})`;
      await expect(checkOutput('s', io())).rejects.toThrow(new OutputError(message));
      await expect(openDestination('s', io())).rejects.toThrow(new OutputError(message));
    });
  });

  it('is the target of a symbolic link, which is kept', async () => {
    mkdirSync(at('deep'));
    writeFileSync(at('deep/r'), 'old');
    symlinkSync('deep/r', at('one'));
    symlinkSync('one', at('two'));
    await write('two');
    expect(lstatSync(at('two')).isSymbolicLink()).toBe(true);
    expect(lstatSync(at('one')).isSymbolicLink()).toBe(true);
    expect(readFileSync(at('deep/r'), 'utf8')).toBe('new\n');
  });

  it('is created if it is the missing target of a symbolic link', async () => {
    symlinkSync('later', at('link'));
    await write('link');
    expect(lstatSync(at('link')).isSymbolicLink()).toBe(true);
    expect(readFileSync(at('later'), 'utf8')).toBe('new\n');
  });

  it('is written directly if it is a pipe', async () => {
    execFileSync('mkfifo', [at('pipe')]);
    symlinkSync('pipe', at('link'));
    for (const name of ['pipe', 'link']) {
      const read = text(createReadStream(at('pipe')));
      await write(name, `${name}\n`);
      expect(await read).toBe(`${name}\n`);
    }
    expect(lstatSync(at('pipe')).isFIFO()).toBe(true);
    expect(readdirSync(cwd).sort()).toEqual(['link', 'pipe']);
  });

  it('throws OutputClosedError if the reader of a pipe has closed it', async () => {
    execFileSync('mkfifo', [at('pipe')]);
    const reading = open(at('pipe'), 'r');
    const into = await openDestination('pipe', io());
    await (await reading).close();
    await expect(into.write(Buffer.from('x'))).rejects.toThrow(OutputClosedError);
    await into.abandon();
  });

  it.each(['-', '/dev/stdout', '/dev/fd/1', 'link'])('is standard output for the name %s', async (name) => {
    symlinkSync('/dev/stdout', at('link'));
    await write(name);
    expect(printed).toBe('new\n');
    expect(readdirSync(cwd)).toEqual(['link']);
  });

  it.each([
    ['folder', 'folder cannot be written (it is a folder)'],
    ['no/such/r', 'no/such/r cannot be written (its folder does not exist)'],
    ['n'.repeat(256), `${'n'.repeat(256)} cannot be written (its name is too long)`],
    ['circle', 'circle cannot be written (its symbolic links form a loop)'],
  ])('is rejected by a check before the job starts: %s', async (name, message) => {
    mkdirSync(at('folder'));
    symlinkSync('circle', at('circle'));
    await expect(checkOutput(name, io())).rejects.toThrow(new OutputError(message));
  });
});
