// @tier ci
import { createHash } from 'node:crypto';
import { formatFrameHeader, limits } from '@das/contracts';
import type { PartId } from '@das/kernel';
import { Scenario, createJobSpec, createLines, none } from '@das/store-core/testing/contract';
import pg from 'pg';
import type { DataSource } from 'typeorm';
import { CommandOutputRepository } from '../outputs/command-output.repository.js';
import { type TestStore, openTestDatabase, storeDatabasePerTest, testStore } from '../testing/test-store.js';
import type { Database } from './database.service.js';
import { sql as statement } from './sql.js';

const postgres = storeDatabasePerTest();
const { sql } = postgres;

describe('the store in Postgres', () => {
  let store: TestStore;
  let other: TestStore;
  let s: Scenario;

  beforeEach(async () => {
    [store, other] = [await testStore(postgres.url), await testStore(postgres.url)];
    s = new Scenario(store, other);
    await s.lead();
  });
  afterEach(() => Promise.all([store.close(), other.close()]));

  const runWithDatabase = async <T>(act: (db: Database, dataSource: DataSource) => Promise<T>) => {
    const { db, dataSource } = await openTestDatabase(postgres.url);
    try {
      return await act(db, dataSource);
    } finally {
      await dataSource.destroy();
    }
  };

  it('has entities that match the schema of the migrations', async () => {
    const { upQueries } = await runWithDatabase((_, dataSource) => dataSource.driver.createSchemaBuilder().log());
    // TypeORM returns the statements that would make the tables match its entities. Ignore the statements for partial indexes and default
    // values, because TypeORM does not support them.
    const wrong = upQueries
      .map(({ query }) => query)
      .filter((query) => !/^(DROP INDEX|CREATE INDEX|ALTER TABLE "\w+" ALTER COLUMN "\w+" DROP DEFAULT)/.test(query))
      // Only the migrations have comments and checks. TypeORM does not need them, and the text of a check depends on the age of the database.
      .filter((query) => !/^(COMMENT ON .* IS NULL|ALTER TABLE "\w+" DROP CONSTRAINT "\w+_check")$/.test(query));
    expect(wrong).toEqual([]);
  });

  it('can revert all migrations and apply them again', async () => {
    await runWithDatabase(async (_, dataSource) => {
      for (const _ of dataSource.migrations) await dataSource.undoLastMigration();
      const left = await dataSource.query<{ n: number }[]>(
        `select count(*)::int as n from pg_tables where schemaname = 'public'`,
      );
      expect(left).toEqual([{ n: 1 }]);
      await dataSource.runMigrations();
    });
    expect((await store.listJobs({ limit: 1 })).jobs).toEqual([]);
  });

  it('reads only one page of the output of a command, however long the output is', async () => {
    const job = await s.create();
    const raw = Buffer.concat([formatFrameHeader('stdout', 700_000), Buffer.alloc(700_000, 'x')]);
    for (let n = 0; n < 10; n += 1)
      await store.appendCommandOutput({ job, from: n * 700_000, stdoutBytes: n * 700_000 }, raw);
    await runWithDatabase(async (db) => {
      const query = jest.spyOn(db, 'query');
      const { body } = await new CommandOutputRepository(db).readCommandOutput({ job, from: 0 });
      expect(body).toMatchObject({ from: 0, more: true });
      expect(((await query.mock.results[0]!.value) as unknown[]).length).toBe(2);
    });
  });

  it('does not scan a table for any number of parts', async () => {
    const job = await s.create(createJobSpec({ input: { kind: 'range', from: 0, to: 400 } }));
    const parts = await s.assign(job, [...Array(401).keys()]);
    await Promise.all(parts.map((part, i) => s.commit(job, part, i % 7 ? {} : { done: [], failed: [i] })));
    await s.readOutput(job);
    await s.readCounts(job);
    await s.open(job);
    await store.listParts({ job, limit: 100 });
    await store.listJobs({ limit: 10 });
    expect((await s.advance(job, 'succeeded')).outcome).toBe('partsOpen');
    await store.close();
    await other.close();
    const scans = await sql(`select relname, seq_scan::int as scans from pg_stat_user_tables
      where relname in ('parts', 'open_parts', 'outputs', 'staged_outputs', 'blocks', 'jobs') and seq_scan > 0`);
    expect(scans).toEqual([]);
    [store, other] = [await testStore(postgres.url), await testStore(postgres.url)];
  });

  it('needs at most 120 bytes per item in addition to its payload, if each part has three items', async () => {
    const job = await s.create(createJobSpec({ input: { kind: 'range', from: 0, to: 9_000 } }));
    const bytes = async () =>
      (
        await sql<{ n: number }>(
          `select (pg_total_relation_size('parts') + pg_total_relation_size('outputs'))::int as n`,
        )
      )[0]!.n;
    const before = await bytes();
    const parts = await s.assign(
      job,
      Array.from({ length: 3_001 }, (_, i) => i * 3),
    );
    await Promise.all(parts.map((part) => s.commit(job, part)));
    const payload = createLines(0, 9_000).length;
    expect(await s.readCounts(job)).toMatchObject({ committed: 9_000 });
    // This includes the index for the order of commits, which has one entry for each part.
    expect(((await bytes()) - before - payload) / 9_000).toBeLessThan(120);
  });

  it('keeps confirmed commits after a crash of the database, and recognizes a commit whose reply was lost', async () => {
    const job = await s.create();
    const [a, b] = await s.assign(job, [0, 5, 10]);
    await s.commit(job, a!);
    await postgres.server.kill();
    await expect(s.commit(job, b!)).rejects.toMatchObject({ code: 'STORE_UNAVAILABLE', retryable: true });
    await expect(store.getJob({ job })).rejects.toMatchObject({ code: 'STORE_UNAVAILABLE' });
    await postgres.server.restart();
    expect((await s.commit(job, a!)).outcome).toBe('alreadyCommitted');
    expect((await s.commit(job, b!)).outcome).toBe('committed');
    expect(await s.readOutput(job)).toBe(createLines(0, 10));
  });

  it('commits each running transaction completely or not at all if the database crashes', async () => {
    const job = await s.create(createJobSpec({ input: { kind: 'range', from: 0, to: 200 } }));
    const parts = await s.assign(job, [...Array(201).keys()]);
    const outcome = (part: PartId, from = store) =>
      s.commit(job, part, {}, 1, 1, from).then(
        (reply) => reply.outcome as string,
        (thrown: { code: string }) => thrown.code,
      );
    const inFlight = parts.map((part, i) => outcome(part, i % 2 ? store : other));
    await Promise.race(inFlight);
    await postgres.server.kill();
    const first = await Promise.all(inFlight);
    await postgres.server.restart();
    const again = await Promise.all(parts.map((part) => outcome(part)));
    expect(first.every((o) => ['committed', 'STORE_UNAVAILABLE'].includes(o))).toBe(true);
    // The store must recognize every commit that it has confirmed. The other transactions may or may not have been committed.
    expect(again.filter((o, i) => first[i] === 'committed' && o !== 'alreadyCommitted')).toEqual([]);
    expect(again.every((o) => ['committed', 'alreadyCommitted'].includes(o))).toBe(true);
    expect(await s.readOutput(job)).toBe(createLines(0, 200));
  });

  it('retries a transaction after a deadlock', async () => {
    await sql('create table locks as select n from generate_series(1, 2) as n');
    let runs = 0;
    const both = await runWithDatabase(async (db) => {
      let arrived = 0;
      const { promise: met, resolve: meet } = Promise.withResolvers<void>();
      const lock = (first: number, second: number) =>
        db.runTransaction(async (query) => {
          runs++;
          await query(statement`select from locks where n = ${first} for update`);
          if (++arrived === 2) meet();
          await met;
          await query(statement`select from locks where n = ${second} for update`);
          return 'done';
        });
      return Promise.all([lock(1, 2), lock(2, 1)]);
    });
    expect({ both, runs }).toEqual({ both: ['done', 'done'], runs: 3 });
  });

  it('needs no round trip of its own for the events of a short job', async () => {
    const trips: string[][] = [];
    const pending = new Set<unknown>();
    const { query } = pg.Client.prototype as unknown as { query: (statement: unknown) => Promise<unknown> };
    // oxlint-disable-next-line typescript/no-misused-promises -- The spy has the type of the last overload, which takes a callback.
    const spy = jest.spyOn(pg.Client.prototype, 'query').mockImplementation(function (
      this: unknown,
      statement: unknown,
    ) {
      if (pending.size === 0) trips.push([]);
      trips.at(-1)!.push(typeof statement === 'string' ? statement : (statement as { text: string }).text);
      pending.add(statement);
      return query.call(this, statement).finally(() => pending.delete(statement));
    });
    try {
      const [job, part] = await s.start();
      expect(await s.commit(job, part, { more: { mayEndJob: true } })).toMatchObject({ ended: true });
    } finally {
      spy.mockRestore();
    }
    const withEvents = trips.filter((trip) => /\b(into|from) events\b/.test(trip.join())).map((trip) => trip.join());
    expect(withEvents).toEqual([expect.stringContaining('insert into jobs'), expect.stringMatching(/,commit$/)]);
  });

  it('returns code larger than a page in chunks', async () => {
    const codeText = `# ${'€'.repeat(limits.codeBytesMax - 10)}\n`;
    const code = createHash('sha256').update(codeText).digest('hex');
    await store.createJob({ spec: createJobSpec({ code }), codeText }, none);
    const chunks: Uint8Array[] = [];
    for (let chunk = 0; ; chunk++) {
      const { body, raw } = await store.readBlob({ digest: code, chunk });
      if (!body.found) break;
      expect(raw.length).toBeLessThanOrEqual(limits.pageBytesMax);
      chunks.push(raw);
    }
    expect(chunks.length).toBe(2);
    expect(Buffer.concat(chunks).toString()).toBe(codeText);
  });

  it('returns all bytes unchanged, whether compressed or not, and text or not', async () => {
    const job = await s.create(createJobSpec({ input: { kind: 'range', from: 0, to: 3 } }));
    const texts = [
      '"\u0000\\x41 \u{1F600}"\n',
      `"${'ab'.repeat(5_000)}"\n`,
      `"${createHash('sha512').update('x').digest('base64').repeat(20)}"\n`,
    ];
    const parts = await s.assign(job, [0, 1, 2, 3]);
    for (const [i, part] of parts.entries()) {
      const row = { kind: 'map' as const, bucket: 0, from: i, to: i + 1, seq: 0 };
      await s.commit(job, part, { rows: [{ row, text: texts[i]! }] });
    }
    expect(await s.readOutput(job)).toBe(texts.join(''));
    const stored = await sql<{ compressed: boolean }>('select compressed from outputs order by from_item');
    expect(stored.map(({ compressed }) => compressed)).toEqual([false, true, true]);
  });
});
