// @tier ci
import { existsSync, mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { type TestPostgres, queryOnce, startTestPostgres } from '@das/testing';
import { needs } from '@das/testing/run';
import { createTestFolder } from '@das/testing/folder';
import { type Migration, migrations } from '../database/migrations.js';
import { type Entry, packEntries, readEntries } from './archive.js';
import { copyDatabase } from './copy.js';
import { replaceStoredSecrets } from './replace-secrets.js';
import { checkBackup, restoreBackup } from './restore-backup.js';
import { createTables } from './schema.js';
import { listTables, useDatabase } from './session.js';
import { checkClusterIsStopped, keepExpiredJobs, listAccess } from './stopped-cluster.js';
import { writeBackup } from './write-backup.js';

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

async function backUp(allObjects = false, url = source) {
  const folder = createTestFolder();
  const [file, storage] = [join(folder, 'backup.tar.gz'), join(folder, 'old')];
  mkdirSync(storage);
  for (const key of ['code', 'input', 'old']) writeFileSync(join(storage, key), key === 'input' ? large : key);
  const secrets = new Map([['gossip/node-1.keyring', Buffer.from('key')]]);
  const counts = await useDatabase(url, (db) => writeBackup(db, { file, storage, allObjects, secrets }));
  return { file, counts, home: join(folder, 'home'), storage: join(folder, 'home/objects') };
}
async function restore(url: string, places: { file: string; home: string; storage: string }, known = migrations) {
  const manifest = await checkBackup(places.file, known);
  return useDatabase(url, (db) => restoreBackup(db, { ...places, manifest }, known));
}
async function rewrite(file: string, change: (entries: Entry[]) => Entry[]): Promise<void> {
  const [entries, chunks]: [Entry[], Buffer[]] = [[], []];
  for await (const entry of readEntries(file)) entries.push(entry);
  for await (const chunk of packEntries(change(entries))) chunks.push(chunk);
  writeFileSync(file, gzipSync(Buffer.concat(chunks), { level: 0 }));
}

it('restores equal tables, sequences, objects and keys, and raises the fences', async () => {
  const [backup, { url }] = [await backUp(true), await postgres.freshDatabase()];
  expect(await restore(url, backup)).toEqual({ lost: 0, needed: 0 });
  for (const { name } of await useDatabase(source, listTables)) {
    const digests = `select '${name}', md5(t::text) from ${name} t order by 2`;
    if (!/fence|locks/.test(name)) expect(await queryOnce(url, digests)).toEqual(await queryOnce(source, digests));
  }
  const next = `select nextval('jobs_no_seq')::int as no, l.fence::int, f.fence::int as floor from user_locks l, fence_floor f`;
  expect(await queryOnce(url, next)).toEqual([{ no: 3, fence: 1_000_007, floor: 1_000_007 }]);
  expect(readFileSync(join(backup.storage, 'input')).equals(large)).toBe(true);
  expect(readFileSync(join(backup.home, 'gossip/node-1.keyring'), 'utf8')).toBe('key');
});

it('always includes the objects of unfinished jobs, and forgets the omitted ones', async () => {
  const [backup, { url }] = [await backUp(), await postgres.freshDatabase()];
  expect(backup.counts).toEqual({ included: 2, omitted: 1, missing: 0 });
  expect(await restore(url, backup)).toEqual({ lost: 1, needed: 0 });
  expect(await queryOnce(url, 'select key from objects order by 1')).toEqual([{ key: 'code' }, { key: 'input' }]);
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
  const [backup, { url }] = [await backUp(), await postgres.freshDatabase()];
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

it('refuses a used database before it writes a file', async () => {
  const backup = await backUp();
  await expect(restore(source, backup)).rejects.toThrow('the database is in use');
  expect(existsSync(backup.home)).toBe(false);
});

it('leaves no table and no file if the database rejects rows', async () => {
  const [backup, { url }] = [await backUp(), await postgres.freshDatabase()];
  await rewrite(backup.file, (entries) => [...entries, { name: 'tables/jobs/0', data: Buffer.from('wrong') }]);
  mkdirSync(backup.home);
  await expect(restore(url, backup)).rejects.toThrow('COPY');
  expect([await useDatabase(url, listTables), readdirSync(backup.home)]).toEqual([[], []]);
});

it('refuses truncated and changed files, and hostile names', async () => {
  const { file } = await backUp();
  await expect(checkBackup(`${file}.typo`)).rejects.toThrow('there is no file');
  await rewrite(file, (entries) => entries.slice(0, 3));
  const good = readFileSync(file);
  const changed = gzipSync(Buffer.from(gunzipSync(good).toString('latin1').replace('PGCOPY', 'PGCOPX'), 'latin1'));
  for (const bad of [good.subarray(0, -1), good.subarray(0, 900), Buffer.alloc(0), changed]) {
    writeFileSync(file, bad);
    await expect(checkBackup(file)).rejects.toThrow('is not an intact backup');
  }
  for (const name of ['../token', '/etc/passwd', 'objects/../0', 'home/home.json', 'home/gossip/../x.keyring']) {
    writeFileSync(file, good);
    await rewrite(file, (entries) => [...entries, { name, data: Buffer.from('x') }]);
    await expect(checkBackup(file)).rejects.toThrow(`it contains "${name}"`);
  }
});

describe('other versions', () => {
  const addMigration = (...statements: string[]): Migration[] => [
    ...migrations,
    { name: 'Next_9000000000000', statements },
  ];
  const next = addMigration('alter table jobs add column title text', 'update jobs set title = upper(id)');

  it('migrates the rows of an older backup, and records the migration', async () => {
    const [backup, { url }] = [await backUp(), await postgres.freshDatabase()];
    await restore(url, backup, next);
    expect(await queryOnce(url, 'select title from jobs order by no')).toEqual([{ title: 'A' }, { title: 'B' }]);
    const recorded = await queryOnce(url, 'select name, "timestamp" from das_migrations order by id');
    expect(recorded.slice(migrations.length)).toEqual([{ name: 'Next_9000000000000', timestamp: '9000000000000' }]);
    await expect(checkBackup((await backUp(false, url)).file)).rejects.toThrow('does not know');
  });

  it('leaves no table and no file if a migration fails', async () => {
    const [backup, { url }] = [await backUp(), await postgres.freshDatabase()];
    await expect(restore(url, backup, addMigration('select 1 / 0'))).rejects.toThrow('division by zero');
    expect([await useDatabase(url, listTables), existsSync(backup.home)]).toEqual([[], false]);
  });

  it.each([{ format: 2, tables: 'other' }, { migrations: ['Other'] }])(
    'names the version that wrote %j',
    async (other) => {
      const { file } = await backUp();
      await rewrite(file, ([first]) => {
        const manifest = { ...JSON.parse(String(first?.data)), ...other, version: '9.0.0' };
        return ['manifest.json', 'new-entry'].map((name) => ({ name, data: Buffer.from(JSON.stringify(manifest)) }));
      });
      await expect(checkBackup(file)).rejects.toMatchObject({ hint: expect.stringContaining('install version 9.0.0') });
    },
  );

  it.each(migrations.map(({ name }, index) => [name, index + 1] as const))(
    'backs up the tables of %s',
    async (_, count) => {
      const [{ url }, applied] = [await postgres.freshDatabase(), migrations.slice(0, count)];
      await useDatabase(url, (db) => createTables(db, applied));
      for (const { name } of applied) await queryOnce(url, `insert into das_migrations values (default, 1, '${name}')`);
      await checkBackup((await backUp(true, url)).file, applied);
    },
  );
});

it('copies every row and sequence unchanged, and refuses unknown tables', async () => {
  const [{ url }, empty] = [await postgres.freshDatabase(), await postgres.freshDatabase()];
  const copy = (fromUrl: string, toUrl: string) =>
    useDatabase(fromUrl, (from) => useDatabase(toUrl, (to) => copyDatabase(from, to)));
  await copy(empty.url, url);
  await copy(source, url);
  const tables = (await useDatabase(source, listTables)).map(({ name }) => name);
  for (const name of [...tables, '(select sequencename, last_value from pg_sequences)']) {
    const digests = `select md5(t::text) from ${name} t order by 1`;
    expect(await queryOnce(url, digests)).toEqual(await queryOnce(source, digests));
  }
  await queryOnce(url, `insert into das_migrations values (default, 1, 'Next')`);
  await expect(copy(url, empty.url)).rejects.toThrow('does not know');
});

it('replaces the secrets although a job is damaged', async () => {
  const { url } = await postgres.freshDatabase();
  const specs = `update jobs set spec = '{"sealedEnv":"old"' || case id when 'a' then '' else '}' end`;
  await queryOnce(url, [...migrations.flatMap(({ statements }) => statements), rows, specs].join(';'));
  expect(await useDatabase(url, (db) => replaceStoredSecrets(db, () => 'new', 0))).toBe(1);
  expect(await queryOnce(url, `select spec from jobs where id = 'b'`)).toEqual([{ spec: '{"sealedEnv":"new"}' }]);
});
