// @tier ci
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmod, mkdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { join } from 'node:path';
import { SystemClock, waitUntil } from '@das/platform/basics';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { Client } from 'pg';
import { type PostgresServer, startPostgres } from './postgres.js';
import { openSocketFolder, removeSocketFolder, socketName } from './socket-folder.js';

async function ask(url: string, sql: string): Promise<unknown> {
  const client = new Client({ connectionString: url });
  await client.connect();
  try {
    return Object.values((await client.query<Record<string, unknown>>(sql)).rows[0] ?? {})[0];
  } finally {
    await client.end();
  }
}

needs('postgres');

describe('startPostgres', () => {
  let dir: string;
  const running: PostgresServer[] = [];
  const start = async (options: Omit<Parameters<typeof startPostgres>[0], 'dir'> = {}) => {
    const server = await startPostgres({ dir: join(dir, 'pg'), ...options });
    running.push(server);
    return server;
  };

  // The folder has the mode 0700, like the home folder of root. The programs run as another user and must still have access to their data.
  beforeEach(async () => {
    dir = createTestFolder();
    await chmod(dir, 0o700);
  });
  afterEach(async () => {
    for (const server of running.splice(0)) await server.kill();
  });

  it('keeps committed data after a stop, a kill and a second start', async () => {
    const server = await start();
    await ask(server.url, 'create table t as select 7 as n');
    await server.kill();
    await server.restart();
    expect(await ask(server.url, 'select n from t')).toBe(7);
    await server.stop();
    await server.stop();
    const again = await start();
    expect(await ask(again.url, 'select n from t')).toBe(7);
    expect(await ask(again.url, 'show fsync')).toBe('on');
  });

  it('requires the password, which only the owner can read', async () => {
    const server = await start();
    const url = new URL(server.url);
    url.password = 'guess';
    await expect(ask(url.href, 'select 1')).rejects.toThrow(/password/);
    expect((await stat(join(dir, 'pg', 'password'))).mode & 0o777).toBe(0o600);
    expect(await ask(server.url, 'show listen_addresses')).toBe('127.0.0.1');
    expect(await ask(server.adminUrl, 'show unix_socket_directories')).toBe('');
  });

  it('reports that a port or a data folder is in use, and leaves no process', async () => {
    const server = await start();
    await expect(startPostgres({ dir: join(dir, 'other'), port: server.port })).rejects.toThrow(
      `port ${server.port} on 127.0.0.1 is in use`,
    );
    await expect(start()).rejects.toThrow(new RegExp(`a Postgres \\(pid ${server.pid}\\) already runs in`));
    expect(await ask(server.url, 'select 1')).toBe(1);
  });

  it('starts after a crash even if another program has the process ID in the lock file', async () => {
    const server = await start();
    await server.kill();
    // Postgres ignores the recorded process ID if that process belongs to another user. So the other program runs as the user of Postgres.
    const { uid, gid } = await stat(join(dir, 'pg', 'data'));
    const other = spawn('sleep', ['600'], { uid, gid, cwd: '/' });
    try {
      const lock = join(dir, 'pg', 'data', 'postmaster.pid');
      const [, ...rest] = (await readFile(lock, 'utf8')).split('\n');
      await writeFile(lock, [other.pid, ...rest].join('\n'));
      await server.restart();
      expect(await ask(server.url, 'select 1')).toBe(1);
      expect(other.exitCode ?? other.signalCode).toBeNull();
    } finally {
      other.kill('SIGKILL');
    }
  });

  it('returns no process ID while the server is down, because another program may get it', async () => {
    const server = await start();
    const { pid } = server;
    process.kill(pid, 'SIGKILL');
    await waitUntil(async () => server.pid !== pid, { clock: new SystemClock(), withinMs: 60_000 });
    expect(server.pid).toBe(0);
  });

  it('gives nodes a role without superuser rights, which keeps its tables with a new password', async () => {
    const server = await start();
    const superuser = 'select rolsuper or rolcreaterole or rolcreatedb from pg_roles where rolname = current_user';
    expect(await ask(server.url, superuser)).toBe(false);
    await ask(server.url, 'create table earlier (n int generated always as identity)');
    await server.stop();
    await rm(join(dir, 'pg', 'node-password'));
    const again = await start();
    await ask(again.url, 'alter table earlier add column added int');
    await ask(again.url, 'insert into earlier values (default, 1)');
    expect((await stat(join(dir, 'pg', 'node-password'))).mode & 0o777).toBe(0o600);
  });
});

describe('a Postgres on a Unix socket', () => {
  let dir: string;
  let server: PostgresServer | undefined;
  beforeEach(async () => {
    dir = createTestFolder();
    await chmod(dir, 0o700);
  });
  afterEach(async () => {
    await server?.stop();
    await removeSocketFolder(dir);
  });

  it('listens on no TCP port, and only its account and root can open the socket', async () => {
    const socketFolder = await openSocketFolder(dir);
    server = await startPostgres({ dir, socketFolder });
    expect(await ask(server.adminUrl, 'show listen_addresses')).toBe('');
    expect(await ask(server.url, 'select inet_server_port()')).toBeNull();
    expect((await stat(socketFolder)).mode & 0o777).toBe(0o700);
    expect((await stat(join(socketFolder, socketName))).mode & 0o777).toBe(0o700);
  });

  it('accepts a starting node while many other connections do not log in', async () => {
    const socketFolder = await openSocketFolder(dir);
    server = await startPostgres({ dir, socketFolder });
    const silent = Array.from({ length: 110 }, () => connect(join(socketFolder, socketName)));
    try {
      const passwordRequests = silent.map((socket) => once(socket, 'data'));
      for (const socket of silent) socket.write(startupMessage);
      await Promise.all(passwordRequests);
      // Postgres closes each of these connections after some seconds, because no password arrives. A node tries to connect for a longer
      // time, so its login must succeed in the end.
      const { url } = server;
      const login = () =>
        ask(url, 'select 1').then(
          () => true,
          () => false,
        );
      expect(await waitUntil(login, { clock: new SystemClock(), withinMs: 60_000, everyMs: 250 })).toBe(true);
    } finally {
      for (const socket of silent) socket.destroy();
    }
  });

  it('has a short path even if its home has a long one', async () => {
    const home = join(dir, 'x'.repeat(100));
    await mkdir(home);
    const socketFolder = await openSocketFolder(home);
    try {
      server = await startPostgres({ dir: home, socketFolder });
      expect(await ask(server.url, 'select 1')).toBe(1);
      await server.stop();
    } finally {
      await removeSocketFolder(home);
    }
    await expect(stat(socketFolder)).rejects.toThrow(/ENOENT/);
  });
});

/** The first message of a client. It contains its length, the version 3.0 of the protocol, and the user. */
const parameters = Buffer.from('user\0das_node\0\0');
const startupMessage = Buffer.concat([Buffer.from([0, 0, 0, 8 + parameters.length, 0, 3, 0, 0]), parameters]);
