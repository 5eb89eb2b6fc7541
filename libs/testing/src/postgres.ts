import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type PostgresServer, startPostgres } from '@das/embedded-servers';
import { Client } from 'pg';
import { copyEmptyPostgres } from './empty-postgres.js';
import { guard } from './guard.js';
import { needs } from './run.js';

export interface TestDatabase {
  readonly url: string;
  /** Deletes the database and closes its remaining sessions. */
  drop(): Promise<void>;
}

export interface TestPostgres {
  readonly server: PostgresServer;
  /** Creates a database as a copy of the template database, whose schema is up to date. */
  freshDatabase(): Promise<TestDatabase>;
  /** Stops the server and removes its folder. Can be called more than once. */
  close(): Promise<void>;
}

/**
 * Starts a Postgres server for one test file, in a temporary folder and on a free port. `migrate` creates the schema in a template
 * database, which every new database copies.
 * Call this function in `beforeAll`, and close the server in `afterAll`. The server also stops if the test process is killed.
 */
export async function startTestPostgres(migrate?: (url: string) => Promise<void>): Promise<TestPostgres> {
  const dir = await mkdtemp(join(tmpdir(), 'das-postgres-'));
  let close = () => rm(dir, { recursive: true, force: true, maxRetries: 5 });
  try {
    await copyEmptyPostgres(dir);
    // These tests do not repeat a login that a stall has interrupted, and they cut no power.
    const settings = { authentication_timeout: 60, fsync: 'off' };
    const server = await startPostgres({ dir, bin: process.env['DAS_PG_BIN'], settings });
    const release = guard(server, 'INT');
    const remove = close;
    close = async () => {
      await server.stop();
      await release();
      await remove();
    };
    await admin(server, `create database template_das owner ${owner(server)}`);
    await migrate?.(toDatabaseUrl(server, 'template_das'));
    return testPostgres(server, close);
  } catch (thrown) {
    await close();
    throw thrown;
  }
}

/** Creates a new database for each test. Call this function at the top of a file, like {@link natsServer}. */
export function databasePerTest(migrate: (url: string) => Promise<void>): {
  /** The server of the test file. Read the properties of this object only in tests and hooks, because the server is not running earlier. */
  readonly server: PostgresServer;
  readonly url: string;
  /** Runs one statement on a new connection, and returns the rows. */
  sql<Row extends object>(text: string): Promise<Row[]>;
} {
  needs('postgres');
  let postgres: TestPostgres;
  let database: TestDatabase;
  beforeAll(async () => {
    postgres = await startTestPostgres(migrate);
  });
  afterAll(() => postgres?.close());
  beforeEach(async () => {
    database = await postgres.freshDatabase();
  });
  afterEach(() => database.drop());
  return {
    get server() {
      return postgres.server;
    },
    get url() {
      return database.url;
    },
    sql: <Row extends object>(text: string) => queryOnce<Row>(database.url, text),
  };
}

function testPostgres(server: PostgresServer, close: () => Promise<void>): TestPostgres {
  let made = 0;
  return {
    server,
    async freshDatabase() {
      const name = `test_${++made}`;
      await admin(server, `create database ${name} template template_das owner ${owner(server)}`);
      return {
        url: toDatabaseUrl(server, name),
        drop: () => admin(server, `drop database if exists ${name} with (force)`),
      };
    },
    close,
  };
}

function toDatabaseUrl(server: PostgresServer, database: string): string {
  const url = new URL(server.url);
  url.pathname = `/${database}`;
  return url.href;
}

async function admin(server: PostgresServer, sql: string): Promise<void> {
  await queryOnce(server.adminUrl, sql);
}

/** Returns the Postgres user with which the nodes log in. */
const owner = (server: PostgresServer): string => new URL(server.url).username;

/** Runs one statement on a new connection, and returns the rows. */
export async function queryOnce<Row extends object>(url: string, sql: string): Promise<Row[]> {
  const client = new Client({ connectionString: url });
  await client.connect();
  try {
    return (await client.query<Row>(sql)).rows;
  } finally {
    await client.end();
  }
}
