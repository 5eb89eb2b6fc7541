import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { startPostgres } from '@das/embedded-servers';
import { guard } from './guard.js';

/**
 * Copies the files of an empty Postgres server to `dir`, so that `startPostgres` skips `initdb`. The first call of a test run creates these
 * files in DAS_TEST_CACHE. Without that variable, this function does nothing.
 */
export async function copyEmptyPostgres(dir: string): Promise<void> {
  const cache = process.env['DAS_TEST_CACHE'];
  if (cache === undefined) return;
  const original = join(cache, 'postgres');
  if (!existsSync(original)) await createOriginal(original);
  await mkdir(dir, { recursive: true, mode: 0o711 });
  // Unlike `cp` of Node.js, the program keeps the owners. The Postgres server of root runs as another user.
  await promisify(execFile)('cp', ['-a', 'data', 'password', 'node-password', dir], { cwd: original });
}

/** The folder appears only when it is complete. If two processes create it at the same time, the first one wins. */
async function createOriginal(original: string): Promise<void> {
  const dir = await mkdtemp(`${original}-`);
  try {
    const server = await startPostgres({ dir, bin: process.env['DAS_PG_BIN'] });
    const release = guard(server, 'INT');
    await server.stop().finally(release);
    await rename(dir, original).catch((thrown: unknown) => {
      if (!existsSync(original)) throw thrown;
    });
  } finally {
    await rm(dir, { recursive: true, force: true });
  }
}
