import { appendFileSync, closeSync, statSync, truncateSync, writeFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { FakeClock } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import { followLog, readLastLine, openLog } from './log-file.js';

describe('log files', () => {
  let folder: string;
  beforeEach(() => {
    folder = createTestFolder();
  });

  it('are created together with their folder, readable only for the owner', () => {
    const file = join(folder, 'log', 'a.log');
    closeSync(openLog(file));
    expect(statSync(file).mode & 0o777).toBe(0o600);
  });

  it('are followed in whole lines, also after a rotation and until the end', () => {
    const file = join(folder, 'a.log');
    const clock = new FakeClock();
    const written: string[] = [];
    writeFileSync(file, 'of an earlier start\n');
    const stop = followLog(file, clock, (lines) => written.push(lines));
    for (const text of ['one\ntw', 'o\n']) {
      appendFileSync(file, text);
      clock.advance(1_000);
    }
    writeFileSync(file, 'three\n');
    stop();
    expect(written).toEqual(['one\n', 'two\n', 'three\n']);
  });

  it('are appended to', () => {
    const file = join(folder, 'a.log');
    for (const text of ['one\n', 'two\n']) {
      const log = openLog(file);
      writeSync(log, text);
      closeSync(log);
    }
    expect(statSync(file).size).toBe(8);
  });

  it('are moved to `.1` if they are too large', () => {
    const file = join(folder, 'a.log');
    writeFileSync(file, '');
    truncateSync(file, 17 * 1024 * 1024);
    closeSync(openLog(file));
    expect(statSync(file).size).toBe(0);
    expect(statSync(`${file}.1`).size).toBe(17 * 1024 * 1024);
  });

  it('have a last line that is not blank', () => {
    const file = join(folder, 'a.log');
    writeFileSync(file, `${'x'.repeat(20_000)}\nerror: no luck\n\n  \n`);
    expect(readLastLine(file)).toBe('error: no luck');
  });

  it('have no last line if they are empty or missing', () => {
    writeFileSync(join(folder, 'a.log'), '');
    expect(readLastLine(join(folder, 'a.log'))).toBeUndefined();
    expect(readLastLine(join(folder, 'b.log'))).toBeUndefined();
  });
});
