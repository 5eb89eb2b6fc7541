// @tier ci
// The URLs and the servers of providers of Postgres.
import { once } from 'node:events';
import { chownSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer } from 'node:net';
import { dirname, join } from 'node:path';
import { getCACertificates, setDefaultCACertificates } from 'node:tls';
import { SystemClock, loadConfig } from '@das/platform';
import { useDatabase } from '@das/store-core/maintenance';
import { queryOnce, until } from '@das/testing';
import { startTlsTestServer } from '@das/testing/http';
import { storeConfig } from '../config.js';
import { storeDatabasePerTest } from '../testing/test-store.js';
import { connectDatabase } from './connect.js';

const postgres = storeDatabasePerTest();

/** Starts like a store, and returns the first row of a statement. A wrong retry would exceed the time of the test. */
async function ask(url: string, statement = 'select ssl from pg_stat_ssl where pid = pg_backend_pid()') {
  const config = loadConfig(storeConfig, { DAS_DATABASE_URL: url, DAS_CONNECT_TIMEOUT_MS: '600000' });
  const { dataSource, pool } = await connectDatabase(config, new SystemClock(), { warn: () => undefined });
  return (await pool.query<object>(statement).finally(() => dataSource.destroy())).rows[0];
}

async function expectHint(url: string, hint: string): Promise<void> {
  const error = { hint: expect.stringContaining(hint) };
  await expect(ask(url)).rejects.toMatchObject(error);
  await expect(ask(`${url}&target_session_attrs=primary`)).rejects.toMatchObject(error);
  await expect(useDatabase(url, () => Promise.resolve())).rejects.toMatchObject(error);
}

const settingsSql = `select current_setting('enable_seqscan') as scans, current_setting('statement_timeout') as timeout,
  current_setting('work_mem') as memory, split_part(current_setting('application_name'), ' ', 1) as name`;
const ownSettings = { scans: 'off', timeout: '30s', name: 'das-results-store' };

it.each(['', '&target_session_attrs=primary'])('the settings of a URL join those of the store: %j', async (more) => {
  const options = encodeURIComponent('-c work_mem=7MB -c enable_seqscan=on');
  const url = `${postgres.url}?options=${options}&application_name=mine&statement_timeout=900000${more}`;
  expect(await ask(url, settingsSql)).toEqual({ ...ownSettings, memory: '7MB' });
});

it('the settings pass a proxy that forwards only the startup parameters that Neon knows', async () => {
  const known = ['user', 'database', 'options', 'application_name', 'replication'];
  await using proxy = createServer((client) =>
    client.once('data', (startup: Buffer) => {
      const pairs = startup.toString('utf8', 8).match(/[^\0]+\0[^\0]*\0/g)!;
      const kept = pairs.filter((pair) => known.includes(pair.split('\0')[0]!));
      const forwarded = Buffer.concat([startup.subarray(0, 8), Buffer.from(`${kept.join('')}\0`)]);
      forwarded.writeInt32BE(forwarded.length);
      const server = connect(postgres.server.port, '127.0.0.1').on('error', () => client.destroy());
      server.write(forwarded);
      client.on('error', () => server.destroy());
      client.pipe(server).pipe(client);
    }),
  );
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  const url = Object.assign(new URL(postgres.url), { port: (proxy.address() as AddressInfo).port });
  expect(await ask(url.href, settingsSql)).toMatchObject(ownSettings);
});

it('the primary of Aurora is found without the functions of the WAL', async () => {
  await postgres.sql(`create schema aurora;
    create function aurora.aurora_version() returns text return '16.4';
    create function aurora.pg_current_wal_lsn() returns pg_lsn language plpgsql
      as $$ begin raise object_not_in_prerequisite_state using message = 'wal_level must be set to logical'; end $$;
    alter database ${new URL(postgres.url).pathname.slice(1)} set search_path = public, aurora, pg_catalog`);
  await expect(postgres.sql('select pg_current_wal_lsn()')).rejects.toThrow('wal_level');
  expect(await ask(`${postgres.url}?target_session_attrs=primary`, settingsSql)).toMatchObject(ownSettings);
});

it('a wrong database is not blamed on a stopped server', () => expectHint(`${postgres.url}x?`, 'and the database'));

it.each(['require', 'prefer'])('sslmode=%s never connects without TLS', (mode) =>
  expectHint(`${postgres.url}?sslmode=${mode}`, 'sslmode=disable'),
);

describe('a server that requires TLS, with a CA of its own', () => {
  const authorities = getCACertificates('default');
  let caFile: string;

  beforeAll(async () => {
    ({ caFile } = await startTlsTestServer());
    const { adminUrl } = postgres.server;
    const [shown] = await queryOnce<{ data_directory: string }>(adminUrl, 'show data_directory');
    const folder = shown!.data_directory;
    const { uid, gid } = statSync(folder);
    for (const name of ['server.crt', 'server.key']) {
      writeFileSync(join(folder, name), readFileSync(join(dirname(caFile), name)), { mode: 0o600 });
      chownSync(join(folder, name), uid, gid);
    }
    const rules = [`host all ${new URL(adminUrl).username} all scram-sha-256`, 'hostssl all all all scram-sha-256'];
    writeFileSync(join(folder, 'pg_hba.conf'), `${rules.join('\n')}\n`);
    await queryOnce(adminUrl, 'alter system set ssl = on');
    await queryOnce(adminUrl, 'select pg_reload_conf()');
    await until(async () => (await queryOnce<{ ssl: string }>(adminUrl, 'show ssl'))[0]!.ssl === 'on');
  });
  afterEach(() => setDefaultCACertificates(authorities));

  it.each([
    ['', 'add sslmode=verify-full'],
    ['sslmode=require', 'set sslrootcert to the file of its CA'],
    ['sslrootcert=system', 'set sslrootcert to the file of its CA'],
    ['sslrootcert=system&sslmode=require&uselibpqcompat=true', 'set sslrootcert to the file of its CA'],
    ['sslrootcert=/nonexistent/ca.crt', 'check the files'],
  ])('is refused with the cause: %j', (query, hint) => expectHint(`${postgres.url}?${query}`, hint));

  it('is reached by the ways that the hints name', async () => {
    for (const query of [`sslmode=require&sslrootcert=${caFile}`, 'sslmode=require&uselibpqcompat=true'])
      expect(await ask(`${postgres.url}?${query}`)).toEqual({ ssl: true });
  });

  it('is reached with sslrootcert=system if the machine trusts its CA', async () => {
    setDefaultCACertificates([readFileSync(caFile)]);
    expect(await ask(`${postgres.url}?sslrootcert=system`)).toEqual({ ssl: true });
  });
});
