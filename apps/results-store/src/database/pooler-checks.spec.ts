// @tier release
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { SystemClock, loadConfig } from '@das/platform';
import { databasePerTest } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import pg from 'pg';
import { storeConfig } from '../config.js';
import { connectDatabase } from './connect.js';

needs('pgbouncer');
const postgres = databasePerTest(() => Promise.resolve());
let pooler: ChildProcess;

afterEach(async () => {
  pooler.kill();
  await once(pooler, 'exit');
});

async function findFreePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  return port;
}

/** Starts PgBouncer in front of the database of the test, and returns its URL. */
async function startPooler(mode: string, ignored: string): Promise<string> {
  const url = new URL(postgres.url);
  const file = join(createTestFolder(), 'pgbouncer.ini');
  const port = await findFreePort();
  const login = `user=${url.username} ${url.password && `password=${url.password}`}`;
  const settings = [`listen_port = ${port}`, `pool_mode = ${mode}`, `ignore_startup_parameters = ${ignored}`];
  const fixed = ['listen_addr = 127.0.0.1', 'unix_socket_dir =', 'auth_type = any'];
  const database = `* = host=${url.hostname} port=${url.port} ${login}`;
  writeFileSync(file, ['[databases]', database, '[pgbouncer]', ...fixed, ...settings, ''].join('\n'));
  // PgBouncer refuses to run as root.
  const user = process.getuid?.() === 0 ? ['--user', 'nobody'] : [];
  const env = { PATH: `${process.env['PATH']}:/usr/sbin` };
  pooler = spawn('pgbouncer', [...user, file], { env, stdio: ['ignore', 'ignore', 'pipe'] });
  for await (const line of createInterface(pooler.stderr!)) if (line.includes('process up')) break;
  pooler.stderr!.resume();
  url.port = String(port);
  return url.href;
}

describe.each(['session', 'transaction'])('PgBouncer with %s pooling', (mode) => {
  it.each([
    ['refuses the settings', '', ''],
    ['refuses the settings', '', '?target_session_attrs=primary'],
    ['do not reach Postgres', 'options,statement_timeout,idle_in_transaction_session_timeout', ''],
  ])('is refused before any change: %s %s%s', async (reason, ignored, query) => {
    const url = await startPooler(mode, ignored);
    const config = loadConfig(storeConfig, { DAS_DATABASE_URL: url + query, DAS_CONNECT_TIMEOUT_MS: '0' });
    await expect(connectDatabase(config, new SystemClock(), { warn: () => undefined })).rejects.toMatchObject({
      message: expect.stringMatching(`leads to a connection pooler.*${reason}`),
      hint: expect.stringContaining('the direct address'),
    });
    const client = new pg.Client(url);
    await client.connect();
    const { rows } = await client
      .query(`select from pg_tables where schemaname = 'public'`)
      .finally(() => client.end());
    expect(rows).toEqual([]);
  });
});
