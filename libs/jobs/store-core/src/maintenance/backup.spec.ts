// @tier ci
import { randomBytes } from 'node:crypto';
import {
  mkdirSync,
  readFileSync,
  readdirSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { createToolFinder } from '@das/embedded-servers';
import { type TestPostgres, queryOnce, startTestPostgres } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import type pg from 'pg';
import { migrations } from '../database/migrations.js';
import { packArchive, readArchive } from './archive.js';
import type { Manifest } from './manifest.js';
import { copyDatabase } from './postgres-tools.js';
import { replaceStoredSecrets } from './replace-secrets.js';
import { checkBackup, restoreBackup } from './restore-backup.js';
import { listTables, useDatabase } from './session.js';
import { checkClusterIsStopped, keepExpiredJobs, listAccess } from './stopped-cluster.js';
import { type BackupOptions, writeBackup } from './write-backup.js';

const findTool = createToolFinder(process.env);
const large = randomBytes(5_000_000);
const createKey = (letter: string): string => 'U'.padEnd(56, letter);
const rows = `
  create table das_migrations (id serial primary key, "timestamp" bigint not null, name varchar not null);
  insert into das_migrations ("timestamp", name) values ${migrations.map(({ name }) => `(1, '${name}')`).join()};
  insert into jobs (id, state, sealed, items, retries, reduces, code, spec, finished_at)
    values ('a', 'running', true, 1, 0, false, 'code', '{}', null), ('b', 'succeeded', true, 1, 0, false, 'old', '{}', 1);
  insert into job_objects values (1, 'input');
  insert into objects (key, sha256, sealed) select name, name, true from unnest(array['code', 'input', 'old']) name;
  insert into blobs (digest, chunk, data) select 'x', n, convert_to(repeat(n::text, 2000000), 'utf8') from generate_series(1, 3) n;
  insert into user_locks values ('lock', 7, 0, null)`;

needs('postgres');
let postgres: TestPostgres;
let source: string;
beforeAll(async () => {
  postgres = await startTestPostgres();
  source = (await postgres.freshDatabase()).url;
  await queryOnce(source, [...migrations.flatMap(({ statements }) => statements), rows].join(';'));
});
afterAll(() => postgres?.close());

type Places = Record<'file' | 'home' | 'storage', string>;

/** `prepare` can change the connection and the folder of the objects, and returns other options. */
async function backUp(url = source, prepare?: (db: pg.Client, storage: string) => Partial<BackupOptions> | void) {
  const folder = createTestFolder();
  const file = join(folder, 'backup.tar.gz');
  const storage = join(folder, 'old');
  const home = join(folder, 'home');
  for (const path of [storage, home]) mkdirSync(path);
  for (const key of ['code', 'input', 'old']) writeFileSync(join(storage, key), key === 'input' ? large : key);
  const secrets = new Map([['gossip/node-1.keyring', Buffer.from('key')]]);
  const counts = await useDatabase(url, (db) =>
    writeBackup(db, url, { file, storage, secrets, findTool, ...prepare?.(db, storage) }),
  );
  return { file, counts, home, storage: join(home, 'objects') };
}
const restore = (url: string, places: Places) =>
  useDatabase(url, (db) => restoreBackup(db, url, { ...places, findTool }));
const readIdentity = (url: string) => queryOnce(url, 'select id from database_identity');
async function copySource(): Promise<string> {
  const { url } = await postgres.freshDatabase();
  await copyDatabase(source, url, join(createTestFolder(), 'dump'), { findTool });
  return url;
}
/** Packs a backup again with valid checksums. `change` can write its files, and returns other facts. */
async function rewrite(file: string, change: (folder: string) => Partial<Manifest> | void): Promise<void> {
  const folder = createTestFolder();
  const manifest = await readArchive(file, folder);
  rmSync(file);
  await packArchive(
    file,
    { folder, names: manifest.files.map(({ name }) => name) },
    { ...manifest, ...change(folder) },
  );
}
async function expectRefusal(backup: Places, reason: string): Promise<void> {
  const { url } = await postgres.freshDatabase();
  await expect(restore(url, backup)).rejects.toThrow(reason);
  expect(await useDatabase(url, listTables)).toEqual([]);
  expect(readdirSync(backup.home)).toEqual([]);
}

it('restores equal tables, sequences, objects and keys, and raises the fences', async () => {
  const backup = await backUp();
  const { url } = await postgres.freshDatabase();
  expect(await restore(url, backup)).toEqual({ lost: 0 });
  expect(await useDatabase(url, listTables)).toEqual(await useDatabase(source, listTables));
  for (const name of await useDatabase(source, listTables)) {
    const digests = `select '${name}', md5((to_jsonb(t) - 'spec')::text) from ${name} t order by 2`;
    if (!/fence|locks|identity/.test(name))
      expect(await queryOnce(url, digests)).toEqual(await queryOnce(source, digests));
  }
  const marked = `select spec from jobs order by id`;
  expect(await queryOnce(url, marked)).toEqual([{ spec: '{"isRestored":true}' }, { spec: '{}' }]);
  const next = `select nextval('jobs_no_seq')::int as no, l.fence::int, f.fence::int as floor from user_locks l, fence_floor f`;
  expect(await queryOnce(url, next)).toEqual([{ no: 3, fence: 1_000_007, floor: 1_000_007 }]);
  expect(readFileSync(join(backup.storage, 'input')).equals(large)).toBe(true);
  expect(readFileSync(join(backup.home, 'gossip/node-1.keyring'), 'utf8')).toBe('key');
});

it('renews the identity, and ends only the open workspace jobs', async () => {
  const from = await copySource();
  const { url } = await postgres.freshDatabase();
  await queryOnce(
    from,
    `insert into jobs (id, state, sealed, items, retries, reduces, code, spec)
      values ('c', 'running', true, 1, 0, false, 'code', '{}');
    update jobs set spec = '{"workspace":{}}' where id <> 'a'`,
  );
  await restore(url, await backUp(from));
  expect(await queryOnce(url, `select state, failure::json->>'code' as code from jobs order by id`)).toEqual([
    { state: 'running', code: null },
    { state: 'succeeded', code: null },
    { state: 'failed', code: 'JOB_OUTDATED' },
  ]);
  expect(await queryOnce(url, 'select job, state from ended_jobs')).toEqual([{ job: 'c', state: 'failed' }]);
  expect(await queryOnce(url, 'select counter from metric_increments')).toEqual([{ counter: 'failed' }]);
  const identities = [...(await readIdentity(from)), ...(await readIdentity(url))];
  expect(identities).toHaveLength(2);
  expect(identities[0]).not.toEqual(identities[1]);
});

it('gives an identity to a restored database that had none', async () => {
  const from = await copySource();
  const { url } = await postgres.freshDatabase();
  await queryOnce(from, 'delete from database_identity');
  await restore(url, await backUp(from));
  expect(await readIdentity(from)).toEqual([]);
  expect(await readIdentity(url)).toEqual([{ id: expect.any(String) }]);
});

it('neither writes nor restores a backup with the tables of a version before 0.3.0', async () => {
  const from = await copySource();
  const backup = await backUp();
  await queryOnce(from, 'delete from das_migrations where id > 2');
  await rewrite(backup.file, () => ({ migrations: migrations.slice(0, 2).map(({ name }) => name) }));

  await expect(backUp(from)).rejects.toThrow('the database has the tables of a version before 0.3.0');
  await expect(checkBackup(backup.file)).rejects.toMatchObject({ hint: expect.stringContaining('with 0.3.0 first') });
  await expectRefusal(backup, 'a version before 0.3.0');
});

it('writes a private file, leaves nothing next to it, and overwrites no file that appears meanwhile', async () => {
  const { file } = await backUp();
  expect([statSync(file).mode & 0o777, ...readdirSync(dirname(file))]).toEqual([0o600, 'backup.tar.gz', 'home', 'old']);
  rmSync(file);
  const racing = backUp(source, () => ({
    file,
    findTool: (name, version) => (writeFileSync(file, 'other'), findTool(name, version)),
  }));
  await expect(racing).rejects.toThrow('exists already');
  expect(readFileSync(file, 'utf8')).toBe('other');
});

it('keeps the rows and the bytes of objects that are collected during the dump', async () => {
  const from = await copySource();
  const { url } = await postgres.freshDatabase();
  const backup = await backUp(from, (_, storage) => ({
    async findTool(name, version) {
      await queryOnce(from, 'delete from objects');
      rmSync(storage, { recursive: true });
      return findTool(name, version);
    },
  }));
  await restore(url, backup);
  expect((await queryOnce(url, 'select from objects')).length).toBe(3);
  expect(readdirSync(backup.storage).length).toBe(3);
});

it('takes a new snapshot if an object is collected before it is copied', async () => {
  const from = await copySource();
  const backup = await backUp(from, (db, storage) => {
    const query = db.query.bind(db);
    const collectAfterListing = async (text: string, values?: unknown[]) => {
      const result = await query(text, values);
      if (!text.includes('from objects')) return result;
      await queryOnce(from, `delete from objects where key = 'old'`);
      rmSync(join(storage, 'old'), { force: true });
      return result;
    };
    Object.assign(db, { query: collectAfterListing });
  });
  expect(backup.counts).toEqual({ included: 2, missing: 0 });
  expect(await restore((await postgres.freshDatabase()).url, backup)).toEqual({ lost: 0 });
});

it('counts an object that the storage has lost, and forgets it in the restore', async () => {
  const backup = await backUp(source, (_, storage) => rmSync(join(storage, 'old')));
  const { url } = await postgres.freshDatabase();
  expect({ counts: backup.counts, restore: await restore(url, backup) }).toEqual({
    counts: { included: 2, missing: 1 },
    restore: { lost: 1 },
  });
  expect(await queryOnce(url, 'select key from objects order by 1')).toEqual([{ key: 'code' }, { key: 'input' }]);
});

it('passes the password in a variable, and not on the command line', async () => {
  const path = join(createTestFolder(), 'pg_dump');
  writeFileSync(path, '#!/bin/sh\necho "$* password=$PGPASSWORD" >&2; exit 1', { mode: 0o755 });
  const message = await backUp(source, () => ({ findTool: async () => ({ path, env: {} }) })).then(() => '', String);
  expect(message.split(new URL(source).password)).toEqual([expect.stringMatching(/ password=$/), '']);
});

it('revokes the NATS keys of removed nodes and revoked tokens again', async () => {
  const [present, removed, ended, valid, revoked] = ['A', 'B', 'C', 'D', 'E'].map(createKey);
  await queryOnce(
    source,
    `insert into nodes (nats_key, name, role, removed_at, temporary) values
       ('${present}', 'a', 'worker', null, null), ('${removed}', 'b', 'worker', 1, null), ('${ended}', 'c', 'worker', 1, 'revoked');
     insert into tokens (id, hash, user_name, scopes, created_by, created_at, revoked_at, nats_key) values
       ('d', 'd', '', '', '', 0, null, '${valid}'), ('e', 'e', '', '', '', 0, 1, '${revoked}'), ('f', 'f', '', '', '', 0, 1, null)`,
  );
  const backup = await backUp();
  const { url } = await postgres.freshDatabase();
  await queryOnce(source, 'truncate nodes, tokens');
  await restore(url, backup);
  expect(readdirSync(join(backup.home, 'nats/revoked'))).toEqual([removed, revoked]);
  expect(await queryOnce(url, `select nats_key from nodes where temporary = 'valid'`)).toEqual([{ nats_key: ended }]);
});

it('raises the retention if the start of a restored cluster would delete jobs', async () => {
  const { url } = await postgres.freshDatabase();
  await restore(url, await backUp());
  const ago = `(extract(epoch from now() - interval '30 days 12 hours') * 1000)::bigint`;
  await queryOnce(
    url,
    `insert into policies values ('job-retention', '7d'); update jobs set finished_at = ${ago} where id = 'b'`,
  );
  expect(await useDatabase(url, keepExpiredJobs)).toEqual({ jobs: 1, from: '7d', to: '38d' });
  expect(await useDatabase(url, keepExpiredJobs)).toBeUndefined();
});

it('recognizes a database without a cluster, and one that nodes use', async () => {
  const check = (url: string) => useDatabase(url, checkClusterIsStopped);
  await expect(check((await postgres.freshDatabase()).url)).rejects.toThrow('no tables');
  await check(source);
  await useDatabase(source, async (node) => {
    await node.query(`set application_name = 'das-results-store'`);
    await expect(check(source)).rejects.toThrow('running nodes');
  });
});

it('lists the users and the joined nodes that still have access', async () => {
  const { url } = await postgres.freshDatabase();
  await restore(url, await backUp());
  await queryOnce(
    url,
    `insert into nodes (nats_key, name, role, invitation, removed_at) values
       ('a', 'joined', 'worker', 'i', null), ('b', 'removed', 'worker', 'i', 1), ('c', 'own', 'authority', null, null);
     insert into tokens (id, hash, user_name, scopes, created_by, created_at, revoked_at, expires_at, node_role) values
       ('a', 'a', 'ann', '', '', 0, null, null, null), ('b', 'b', 'revoked', '', '', 0, 1, null, null),
       ('c', 'c', 'expired', '', '', 0, null, 1, null), ('d', 'd', 'invitation', '', '', 0, null, null, 'worker')`,
  );
  expect(await useDatabase(url, listAccess)).toEqual({ users: ['ann'], nodes: ['joined'] });
});

it('replaces an object of which the storage has an incomplete copy', async () => {
  const backup = await backUp();
  const { url } = await postgres.freshDatabase();
  mkdirSync(backup.storage);
  writeFileSync(join(backup.storage, 'input'), large.subarray(0, 1_000), { mode: 0o444 });
  await restore(url, backup);
  expect(readFileSync(join(backup.storage, 'input')).equals(large)).toBe(true);
});

it('marks the database before it unpacks a file', async () => {
  const backup = await backUp();
  const { url } = await postgres.freshDatabase();
  const seen: string[][] = [];
  await useDatabase(url, (db) => {
    const query = db.query.bind(db);
    const look = (text: string, values?: unknown[]) => {
      if (text.startsWith('create table das_')) seen.push(readdirSync(backup.home));
      return query(text, values);
    };
    return restoreBackup(Object.assign(db, { query: look }), url, { ...backup, findTool });
  });
  expect(seen).toEqual([[]]);
});

it('does not replace a link without a target', async () => {
  const file = join(createTestFolder(), 'link');
  symlinkSync('missing', file);
  await expect(backUp(source, () => ({ file }))).rejects.toThrow('exists already');
});

it('refuses a used database before it writes a file', async () => {
  const backup = await backUp();
  await expect(restore(source, backup)).rejects.toThrow('the database is in use');
  expect(readdirSync(backup.home)).toEqual([]);
});

it('leaves no table and no file if pg_restore fails', async () => {
  const backup = await backUp();
  await rewrite(backup.file, (folder) => truncateSync(join(folder, 'database.dump'), 3_000_000));
  await expectRefusal(backup, 'pg_restore has failed');
});

it('leaves no table and no file if a step after pg_restore fails', async () => {
  const from = await copySource();
  await queryOnce(from, 'drop table fence_floor');
  await expectRefusal(await backUp(from), 'fence_floor');
});

it('marks the database until the last step, so that no command uses it after a kill', async () => {
  const backup = await backUp();
  const { url } = await postgres.freshDatabase();
  const killed = useDatabase(url, (db) => {
    const query = db.query.bind(db);
    const endBeforeFences = async (text: string, values?: unknown[]) => {
      if (text.includes('fence_floor')) await db.end();
      return query(text, values);
    };
    return restoreBackup(Object.assign(db, { query: endBeforeFences }), url, { ...backup, findTool });
  });
  await expect(killed).rejects.toThrow('closed');
  expect(await useDatabase(url, listTables)).toContain('jobs');
  await expect(useDatabase(url, checkClusterIsStopped)).rejects.toThrow('has not finished');
  await expect(backUp(url)).rejects.toThrow('has not finished');
});

it.each([
  [{ postgres: 99 }, 'needs Postgres 99 or newer'],
  [{ schema: 'other' }, 'needs the schema "other"'],
])('refuses a backup with %j', async (facts, reason) => {
  const backup = await backUp();
  await rewrite(backup.file, () => facts);
  await expectRefusal(backup, reason);
});

it('says that a file does not exist', () => expect(checkBackup('/no/file')).rejects.toThrow('there is no file'));

it('refuses what it cannot read twice', () => expect(checkBackup('/dev/null')).rejects.toThrow('not a regular file'));

it('copies every row and sequence unchanged, and accepts a database without tables', async () => {
  const url = await copySource();
  const empty = await postgres.freshDatabase();
  await copyDatabase(empty.url, url, join(createTestFolder(), 'dump'), { findTool });
  const tables = await useDatabase(source, listTables);
  for (const name of [...tables, '(select sequencename, last_value from pg_sequences)']) {
    const digests = `select md5(t::text) from ${name} t order by 1`;
    expect(await queryOnce(url, digests)).toEqual(await queryOnce(source, digests));
  }
});

it('replaces the secrets although a job is damaged', async () => {
  const { url } = await postgres.freshDatabase();
  const specs = `update jobs set spec = '{"sealedEnv":"old"' || case id when 'a' then '' else '}' end`;
  await queryOnce(url, [...migrations.flatMap(({ statements }) => statements), rows, specs].join(';'));
  expect(await useDatabase(url, (db) => replaceStoredSecrets(db, () => 'new', 0))).toBe(1);
  expect(await queryOnce(url, `select spec from jobs where id = 'b'`)).toEqual([{ spec: '{"sealedEnv":"new"}' }]);
});

it('completes a backup that outlasts the timeouts of a managed server', async () => {
  const url = await copySource();
  const timeouts = ['idle_in_transaction_session_timeout', 'idle_session_timeout', 'statement_timeout'];
  const options = encodeURIComponent(timeouts.map((name) => `-c ${name}=6s`).join(' '));
  // A real wait would take longer than the timeouts, so the test asks the session that has the snapshot.
  const seen: unknown[] = [];
  await backUp(`${url}?options=${options}`, (db) => ({
    findTool: async (name, version) => {
      seen.push(...(await db.query('select setting from pg_settings where name = any($1)', [timeouts])).rows);
      return findTool(name, version);
    },
  }));
  expect(seen).toEqual(timeouts.map(() => ({ setting: '0' })));
});
