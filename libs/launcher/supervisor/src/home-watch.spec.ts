import { closeSync, mkdirSync, readFileSync, readdirSync, statSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { SystemClock } from '@das/platform/basics';
import { openLog } from '@das/embedded-servers';
import { createTestFolder } from '@das/testing/folder';
import { HomeWatch, type HomeWatchOptions } from './home-watch.js';

describe('HomeWatch', () => {
  let home: string;
  beforeEach(() => {
    home = createTestFolder();
  });

  const watch = (more: Partial<HomeWatchOptions> = {}): HomeWatch =>
    new HomeWatch({
      home,
      clock: new SystemClock(),
      note: () => undefined,
      saveState: () => Promise.resolve(),
      ...more,
    });

  it('limits a continuously written log to two files, and keeps its most recent lines', async () => {
    const file = join(home, 'log', 'node-1.log');
    const log = openLog(file);
    try {
      const watched = watch({ logBytesMax: 1000 });
      let written = 0;
      for (let round = 0; round < 5; round += 1) {
        for (let line = 0; line < 150; line += 1) writeSync(log, `line ${(written += 1)}\n`);
        await watched.check();
      }
      writeSync(log, 'the newest line\n');
      expect(readdirSync(join(home, 'log')).sort()).toEqual(['node-1.log', 'node-1.log.1']);
      expect(readFileSync(file, 'utf8')).toBe('the newest line\n');
      expect(readFileSync(`${file}.1`, 'utf8')).toMatch(/^line 601\n[^]*line 750\n$/);
      expect(statSync(`${file}.1`).mode & 0o777).toBe(0o600);
    } finally {
      closeSync(log);
    }
  });

  it('limits the logs of NATS and Postgres', async () => {
    for (const server of ['nats', 'postgres']) {
      mkdirSync(join(home, server));
      const log = openLog(join(home, server, `${server}.log`));
      writeSync(log, 'x'.repeat(2000));
      closeSync(log);
    }
    await watch({ logBytesMax: 1000 }).check();
    expect(statSync(join(home, 'nats', 'nats.log')).size).toBe(0);
    expect(statSync(join(home, 'postgres', 'postgres.log')).size).toBe(0);
  });
});
