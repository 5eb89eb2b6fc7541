// @tier ci
import { type Server, type Socket, connect, createServer } from 'node:net';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { SystemClock, loadConfig } from '@das/platform';
import { storeConfig } from '../config.js';
import { storeDatabasePerTest } from '../testing/test-store.js';
import { connectDatabase } from './connect.js';

const quiet = { warn: () => undefined };
const postgres = storeDatabasePerTest();

/** Returns a URL with three servers. Only the second one accepts connections. */
const severalWith = (url: string): string => url.replace(/@([^/]*)/, '@127.0.0.1:1,$1,127.0.0.1:2');

const connectTo = (url: string, more: Record<string, string> = {}) =>
  connectDatabase(loadConfig(storeConfig, { DAS_DATABASE_URL: url, ...more }), new SystemClock(), quiet);

/** Runs `act` while a test server listens on the address `at`. `serve` handles the connections to this server. */
async function beside(
  serve: (socket: Socket) => void,
  at: { path: string } | { port: number; host: string },
  act: (server: Server) => Promise<void>,
): Promise<void> {
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    sockets.add(socket.on('error', () => undefined));
    serve(socket);
  });
  await new Promise<void>((resolve) => server.listen(at, resolve));
  try {
    await act(server);
  } finally {
    for (const socket of sockets) socket.destroy();
    await new Promise((resolve) => server.close(resolve));
  }
}

describe('one server behind a Unix socket', () => {
  it('is reached by ?host=/folder', async () => {
    const folder = createTestFolder();
    const { port } = postgres.server;
    const through = (socket: Socket) => {
      const other = connect(port, '127.0.0.1').on('error', () => socket.destroy());
      socket.pipe(other).pipe(socket);
    };
    try {
      await beside(through, { path: join(folder, '.s.PGSQL.5432') }, async () => {
        const { dataSource, pool } = await connectTo(
          `${postgres.url.replace(/@[^/]*/, '@')}?host=${encodeURIComponent(folder)}`,
        );
        expect((await pool.query('select 1 as one')).rows).toEqual([{ one: 1 }]);
        await dataSource.destroy();
      });
    } finally {
    }
  });
});

describe('a database with the tables of another version', () => {
  it('is refused', async () => {
    const { dataSource, pool } = await connectTo(postgres.url);
    await pool.query(`update das_migrations set name = 'Initial1763769600000'`);
    await dataSource.destroy();
    await expect(connectTo(postgres.url)).rejects.toThrow('needs another version');
  });
});

describe('a database of a version before 0.3.0', () => {
  it('is refused without a migration, and the error names the way through 0.3.0', async () => {
    await postgres.sql('delete from das_migrations where id > 2');
    await expect(connectTo(postgres.url)).rejects.toMatchObject({
      message: expect.stringContaining('a version before 0.3.0'),
      hint: expect.stringContaining('install DAS Node 0.3.0'),
    });
    expect(await postgres.sql('select from das_migrations')).toHaveLength(2);
  });
});

describe('a database whose restore has not finished', () => {
  it('is refused', async () => {
    const { dataSource, pool } = await connectTo(postgres.url);
    await pool.query('create table das_unfinished_restore ()');
    await dataSource.destroy();
    await expect(connectTo(postgres.url)).rejects.toThrow('has not finished');
  });
});

describe('a database of a newer version', () => {
  it('is refused, and the error names the version that it needs', async () => {
    await postgres.sql(`insert into das_migrations ("timestamp", name) values (1900000000000, 'Colours1900000000000')`);
    await postgres.sql(`insert into migration_versions values ('Colours1900000000000', '7.0.0+abc')`);
    const connecting = connectTo(postgres.url).then(({ dataSource }) => dataSource.destroy());
    await expect(connecting).rejects.toThrow(/needs version 7\.0\.0\+abc .*Colours1900000000000/);
  });
});

describe('the variables of libpq', () => {
  afterEach(() => jest.restoreAllMocks());

  it.each([String, severalWith])('have no effect on a connection', async (toUrl) => {
    jest.replaceProperty(process, 'env', { ...process.env, PGSSLMODE: 'require', PGREPLICATION: 'true' });
    const { dataSource, pool } = await connectTo(toUrl(postgres.url), { DAS_CONNECT_TIMEOUT_MS: '3000' });
    expect((await pool.query('select 1 as one')).rows).toEqual([{ one: 1 }]);
    await dataSource.destroy();
  });
});

describe('several servers in DAS_DATABASE_URL', () => {
  it('finds the available server, and keeps it for further connections', async () => {
    const { dataSource, pool } = await connectTo(severalWith(postgres.url));
    try {
      const ports = Array.from({ length: 4 }, async () => (await pool.query('select inet_server_port() as port')).rows);
      expect(new Set((await Promise.all(ports)).flat().map(({ port }) => Number(port)))).toEqual(
        new Set([postgres.server.port]),
      );
    } finally {
      await dataSource.destroy();
    }
  });

  it('reports all servers without the password if none is available', async () => {
    const url = 'postgres://das:secret@127.0.0.1:1,127.0.0.1:2/das';
    const failed: unknown = await connectTo(url, { DAS_CONNECT_TIMEOUT_MS: '600' }).catch((error: unknown) => error);
    expect(String(failed)).toContain('127.0.0.1:1, 127.0.0.1:2/das');
    expect(String(failed)).not.toContain('secret');
  });

  it('selects another server if one accepts the login but does not reply', async () => {
    const loggedIn = Buffer.from('R\0\0\0\x08\0\0\0\0');
    const ready = Buffer.from('Z\0\0\0\x05I');
    const mute = (socket: Socket): void => {
      socket.once('data', () => {
        socket.write(Buffer.concat([loggedIn, ready]));
        socket.once('data', () => socket.destroy());
      });
    };
    await beside(mute, { port: 0, host: '127.0.0.1' }, async (server) => {
      const { port } = server.address() as { port: number };
      const { dataSource, pool } = await connectTo(postgres.url.replace(/@/, `@127.0.0.1:${port},`), {
        DAS_CONNECT_TIMEOUT_MS: '3000',
      });
      expect((await pool.query('select 1 as one')).rows).toEqual([{ one: 1 }]);
      await dataSource.destroy();
    });
  });
});
