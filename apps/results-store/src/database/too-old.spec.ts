// @tier release
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync } from 'node:fs';
import { join } from 'node:path';
import { SystemClock, loadConfig } from '@das/platform';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { storeConfig } from '../config.js';
import { connectDatabase } from './connect.js';

needs('postgres-too-old');

it('Postgres 13 is refused with the version that the store needs', async () => {
  const bin = process.env['DAS_TEST_TOO_OLD_PG_BIN']!;
  const cwd = createTestFolder();
  chmodSync(cwd, 0o777);
  // Postgres refuses to run as root.
  const options = { cwd, stdio: 'ignore' as const, ...(process.getuid?.() === 0 && { uid: 65_534, gid: 65_534 }) };
  execFileSync(join(bin, 'initdb'), ['--no-sync', '--username=das', 'data'], options);
  const server = spawn(join(bin, 'postgres'), ['-D', 'data', '-k', cwd, '-h', ''], options);
  const exited = once(server, 'exit');
  try {
    const config = loadConfig(storeConfig, { DAS_DATABASE_URL: `postgres://das@/postgres?host=${cwd}` });
    await expect(connectDatabase(config, new SystemClock(), { warn: () => undefined })).rejects.toMatchObject({
      hint: expect.stringContaining('Postgres 14 or newer'),
    });
  } finally {
    server.kill('SIGINT');
    await exited;
  }
});
