// @tier ci
import { createHash } from 'node:crypto';
import { limits } from '@das/contracts';
import type { JobId, PartId } from '@das/kernel';
import { Scenario, createJobSpec, createLines, encodeText } from '@das/store-core/testing/contract';
import { Database } from '../database/database.service.js';
import { type TestStore, storeDatabasePerTest, testStore } from '../testing/test-store.js';

const hourMs = 3_600_000;
const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex');
const postgres = storeDatabasePerTest();
const { sql } = postgres;

/** The store uses the clock of the database, so these tests move the stored times into the past. */
describe('the retention of the store', () => {
  let store: TestStore;
  let s: Scenario;
  beforeEach(async () => {
    store = await testStore(postgres.url);
    s = new Scenario(store, store);
    await s.lead();
  });
  afterEach(() => store.close());

  it('deletes staged output after its part is committed or cancelled, and all data of an old generation', async () => {
    const count = async (table: string) => (await sql<{ n: number }>(`select count(*)::int as n from ${table}`))[0]!.n;
    const row = { kind: 'map' as const, bucket: 0, from: 0, to: 1, seq: 0, bytes: 2 };
    const stage = (job: JobId, part: PartId) =>
      store.stageOutput({ attempt: { job, generation: 1, part, attempt: 1 }, rows: [row] }, encodeText('0\n'));
    const committed = await s.create();
    const cancelled = await s.create();
    for (const job of [committed, cancelled]) await stage(job, (await s.assign(job, [0, 2]))[0]!);
    expect(await count('staged_outputs')).toBe(2);
    await s.commit(committed, 'map:0-2' as PartId, { done: [[0, 1]], unfinished: [[1, 2]], rows: [] });
    await store.cancelJob({ job: cancelled, reason: 'enough' });
    expect(await count('staged_outputs')).toBe(0);
    expect(await count('outputs')).toBe(1);

    const split = await s.create(createJobSpec({ input: { kind: 'split' }, functions: { split: true } }));
    const attempt = { job: split, generation: 1, part: await s.assignStep(split, 'split'), attempt: 1 };
    const lines = createLines(0, 4);
    const digest = createHash('sha256').update(lines).digest('hex');
    await store.appendBlock(
      { job: split, generation: 1, block: { no: 0, from: 0, to: 4, digest }, attempt },
      encodeText(lines),
    );
    const parts = await s.assign(split, [0, 2, 4]);
    await s.commit(split, parts[0]!);
    await stage(split, parts[1]!).catch(() => undefined);
    await store.restartSplit({ attempt, reason: 'other items' });
    const old = `generation = 1 and job_no = (select no from jobs where id = '${split}')`;
    for (const table of ['blocks', 'outputs', 'parts', 'open_parts', 'staged_outputs'])
      expect({ table, count: await count(`${table} where ${old}`) }).toEqual({ table, count: 0 });
  });

  it('keeps the totals of the dashboard equal to a count of all jobs, in one row for each state', async () => {
    const expectTotals = async () => {
      const states = ['succeeded', 'failed', 'cancelled'].map(
        (one) => `count(*) filter (where state = '${one}')::int as ${one}`,
      );
      const [counted] = await sql(
        `select count(*) filter (where finished_at is null)::int as open, ${states.join()} from jobs`,
      );
      expect(await store.summarizeJobs({ hours: 1 })).toMatchObject(counted!);
    };
    const old = await s.create();
    const deleted = await s.create();
    const done = await s.create();
    await s.create();
    for (const job of [old, deleted, await s.create(), await s.create()])
      await store.cancelJob({ job, reason: 'enough' });
    await sql(`update jobs set state = 'succeeded', finished_at = created_at where id = '${done}'`);
    await expectTotals();
    await sql(`update jobs set finished_at = finished_at - ${2 * hourMs} where id = '${old}'`);
    await store.deleteJob({ job: deleted });
    await expectTotals();
    await Promise.all([store.deleteOld(hourMs), store.deleteOld(hourMs)]);
    await store.deleteOld(hourMs);
    await expectTotals();
    expect(await sql('select from job_counts group by hour, state having count(*) > 1')).toEqual([]);
  });

  it('deletes the events of an expired job, but not of other jobs', async () => {
    const old = await s.create();
    const recent = await s.create();
    for (const job of [old, recent]) await store.cancelJob({ job, reason: 'enough' });
    await sql(`update jobs set finished_at = finished_at - ${2 * hourMs} where id = '${old}'`);
    await store.deleteOld(hourMs);
    expect(await sql('select distinct job from events')).toEqual([{ job: recent }]);
  });

  it('deletes a job with keep: false soon after its end, but not while a client follows it', async () => {
    const create = (keep: boolean) => s.create(createJobSpec({ options: { keep } }));
    const gone = await create(false);
    const followed = await create(false);
    const kept = await create(true);
    await create(false);
    for (const job of [gone, followed, kept]) await store.cancelJob({ job, reason: 'enough' });
    expect(await store.deleteOld(hourMs)).toEqual([]);
    const ms = 2 * limits.unkeptJobMs;
    await sql(`update jobs set finished_at = finished_at - ${ms}, touched_at = touched_at - ${ms}`);
    await store.renewJob({ job: followed });
    expect(await store.deleteOld(hourMs)).toEqual([gone]);
  });

  it('keeps a job with keep: false as long as other jobs if it has a log or rejected results', async () => {
    const create = () => s.create(createJobSpec({ options: { keep: false } }));
    const silent = await create();
    const printed = await create();
    const rejected = await create();
    await sql(`insert into events (job, kind, event) values ('${printed}', 'log', '{}')`);
    for (const count of [2, 1]) await store.renewJob({ job: rejected, rejected: count });
    for (const job of [silent, printed]) await store.cancelJob({ job, reason: 'enough' });
    expect((await store.cancelJob({ job: rejected, reason: 'enough' })).job?.rejected).toBe(2);
    const ms = 2 * limits.unkeptJobMs;
    await sql(`update jobs set finished_at = finished_at - ${ms}, touched_at = touched_at - ${ms}`);
    expect(await store.deleteOld(hourMs)).toEqual([silent]);
    expect(await store.deleteOld(limits.unkeptJobMs)).toHaveLength(2);
  });

  it('keeps only the log of a job with keep: false, and gives every reader of its data an error', async () => {
    const job = await s.createWithItems(createLines(0, 3), 3, { options: { keep: false } });
    await s.commit(job, (await s.assign(job, [0, 3]))[0]!);
    await s.advance(job, 'succeeded');
    await sql(`insert into events (job, kind, event) values ('${job}', 'log', '{}')`);
    const countData = () => sql('select ((select count(*) from blocks) + (select count(*) from outputs))::int as n');
    expect(await countData()).toEqual([{ n: 2 }]);
    const ms = 2 * limits.unkeptJobMs;
    await sql(`update jobs set finished_at = finished_at - ${ms}, touched_at = touched_at - ${ms}`);
    expect(await store.deleteOld(hourMs)).toEqual([]);
    expect(await countData()).toEqual([{ n: 0 }]);
    expect(await sql(`select job from events where kind = 'log'`)).toEqual([{ job }]);
    expect(await store.getJob({ job })).toMatchObject({ job: { state: 'succeeded', items: 3 } });
    for (const read of [
      () => store.readOutput({ job, kind: 'map', bucket: 0, skipFailed: false }),
      () => store.readItems({ job, generation: 1, from: 0, to: 3 }),
      () => store.listBlocks({ job, generation: 1, after: -1 }),
      () => s.create(createJobSpec({ retry: { of: job, items: 'all' } })),
    ])
      await expect(read()).rejects.toMatchObject({ code: 'RESULTS_DELETED' });
  });

  it('keeps an expired job while a retry refers to it directly or indirectly', async () => {
    const first = await s.create();
    await store.cancelJob({ job: first, reason: 'enough' });
    const continued = async (of: JobId): Promise<JobId> => {
      const job = await s.create(createJobSpec({ retry: { of, items: 'failed' } }));
      await store.cancelJob({ job, reason: 'enough' });
      return job;
    };
    const second = await continued(first);
    const third = await continued(second);
    const past = `(extract(epoch from now()) * 1000)::bigint - ${2 * hourMs}`;
    await sql(`update jobs set finished_at = ${past} where id <> '${third}'`);
    expect(await store.deleteOld(hourMs)).toEqual([]);
    await sql(`update jobs set finished_at = ${past}`);
    for (const job of [third, second, first]) expect(await store.deleteOld(hourMs)).toEqual([job]);
  });

  it('deletes expired jobs, interrupted uploads and unreferenced code', async () => {
    const lines = createLines(0, 3);
    const old = await s.createWithItems(lines, 3);
    const [part] = await s.assign(old, [0, 3]);
    await s.commit(old, part!);
    await s.advance(old, 'succeeded');
    const upload = await s.create(createJobSpec({ input: { kind: 'blocks' } }));
    const digest = createHash('sha256').update(lines).digest('hex');
    await store.appendBlock(
      { job: upload, generation: 1, block: { no: 0, from: 0, to: 3, digest } },
      encodeText(lines),
    );
    const running = await s.create();
    const recent = await s.create();
    await store.cancelJob({ job: recent, reason: 'enough' });
    expect(await store.deleteOld(hourMs)).toEqual([]);
    const past = `(extract(epoch from now()) * 1000)::bigint - ${2 * hourMs}`;
    await sql(`update jobs set finished_at = ${past} where id = '${old}'`);
    await sql(`update jobs set touched_at = ${past} where id in ('${upload}', '${running}')`);
    expect(new Set(await store.deleteOld(hourMs))).toEqual(new Set([old, upload]));
    const left = await store.listJobs({ limit: 10 });
    expect(new Set(left.jobs.map(({ spec }) => spec.job))).toEqual(new Set<JobId>([running, recent]));
    for (const table of ['blocks', 'parts', 'open_parts', 'outputs'])
      expect(await sql(`select count(*)::int as n from ${table}`)).toEqual([{ n: 0 }]);
    await sql(`update blobs set touched_at = ${past}`);
    await store.deleteOld(hourMs);
    expect(await sql('select count(*)::int as n from blobs')).toEqual([{ n: 1 }]);
    await sql(`update jobs set code = 'other'`);
    await store.deleteOld(hourMs);
    expect(await sql('select count(*)::int as n from blobs')).toEqual([{ n: 0 }]);
  });

  it('deletes a sample an hour after its end', async () => {
    const ended: JobId[] = [];
    for (const sample of [undefined, 10]) {
      ended.push(await s.create(createJobSpec({ options: { sample } })));
      await store.cancelJob({ job: ended.at(-1)!, reason: 'enough' });
    }
    expect(await store.deleteOld(24 * hourMs)).toEqual([]);
    await sql(`update jobs set finished_at = finished_at - ${2 * hourMs} where id = any('{${ended.join()}}')`);
    expect(await store.deleteOld(24 * hourMs)).toEqual([ended[1]]);
    await store.deleteOld(hourMs);
  });

  it('deletes any number of expired jobs, uploads and scripts in one call', async () => {
    const past = `(extract(epoch from now()) * 1000)::bigint - ${2 * hourMs}`;
    for (let n = 0; n < 45; n++) {
      const codeText = `def map(item): return ${n}\n`;
      const code = createHash('sha256').update(codeText).digest('hex');
      for (const kind of ['blocks', 'none'] as const)
        await store.createJob({ spec: createJobSpec({ code, input: { kind } }), codeText }, encodeText(''));
    }
    await sql(`update jobs set finished_at = ${past}, state = 'cancelled' where state <> 'submitted'`);
    await sql(`update jobs set touched_at = ${past}`);
    await sql(`update blobs set touched_at = ${past}`);
    expect(await store.deleteOld(hourMs, AbortSignal.abort())).toEqual([]);
    expect(await store.deleteOld(hourMs)).toHaveLength(90);
    for (const table of ['jobs', 'deleted_jobs', 'blobs'])
      expect({ table, sql: await sql(`select count(*)::int as n from ${table}`) }).toEqual({ table, sql: [{ n: 0 }] });
  });

  it('keeps an object while a job refers to it, and for a day after the last request for it', async () => {
    const [code, item, added, unused] = ['code', 'item', 'added', 'unused'].map(sha256) as [
      string,
      string,
      string,
      string,
    ];
    const past = `(extract(epoch from now()) * 1000)::bigint - ${25 * hourMs}`;
    const age = () => sql(`update objects set touched_at = ${past}`);
    const findLeft = async () => {
      await store.deleteOld(hourMs);
      const rows = await sql<{ key: string }>('select key from objects order by key');
      const bytes = await sql<{ digest: string }>(`select digest from blobs where digest like 'o-%' order by digest`);
      expect(bytes.map(({ digest }) => digest)).toEqual(rows.map(({ key }) => key));
      return rows.map(({ key }) => key);
    };
    for (const [key, name] of Object.entries({ 'o-1': code, 'o-2': item, 'o-3': added, 'o-4': unused })) {
      await store.putObjectPage({ key, page: 0, confirmed: 0, sha256: name }, encodeText('x'));
      await store.sealObject({ key, sha256: name, bytes: 1 });
    }
    await store.putObjectPage({ key: 'o-5', page: 0, confirmed: 0 }, encodeText('an upload'));
    await age();
    await store.findObjects({ objects: [code, item, added, unused] });
    expect(await findLeft()).toEqual(['o-1', 'o-2', 'o-3', 'o-4']);
    const spec = createJobSpec({ code, bundle: { files: 1, bytes: 2 }, input: { kind: 'range', from: 0, to: 1 } });
    await store.createJob({ spec, codeText: '', items: 1, objects: [item, item] }, encodeText(''));
    await store.findObjects({ objects: [added], job: spec.job });
    await age();
    expect(await findLeft()).toEqual(['o-1', 'o-2', 'o-3']);
    await store.cancelJob({ job: spec.job, reason: 'enough' });
    await sql(`update jobs set finished_at = ${past}`);
    expect(await findLeft()).toEqual([]);
  });

  it('deletes the reused results of an abandoned upload', async () => {
    const job = await s.create(createJobSpec({ input: { kind: 'blocks' } }));
    const rows = [{ kind: 'map' as const, bucket: 0, from: 0, to: 1, seq: 0, bytes: 2 }];
    await store.keepResults({ job, rows, gaps: [{ from: 1, to: 3 }] }, encodeText('0\n'));
    const countRows = () =>
      sql('select ((select count(*) from outputs) + (select count(*) from open_parts))::int as n');
    expect(await countRows()).toEqual([{ n: 2 }]);
    await store.abandonJob({ job, reason: 'enough' });
    expect(await countRows()).toEqual([{ n: 0 }]);
  });

  it('keeps only the layer for a day after a job with `keep: false`', async () => {
    const layer = sha256('layer');
    const font = sha256('font');
    const code = sha256('code');
    for (const [key, name] of Object.entries({ 'o-1': layer, 'o-2': font, 'o-3': code })) {
      await store.putObjectPage({ key, page: 0, confirmed: 0, sha256: name }, encodeText('x'));
      await store.sealObject({ key, sha256: name, bytes: 1 });
    }
    const base = createJobSpec({
      code,
      bundle: { files: 3, bytes: 3, layer },
      input: { kind: 'range', from: 0, to: 1 },
    });
    const spec = { ...base, options: { ...base.options, keep: false } };
    await store.createJob({ spec, codeText: '', items: 1, objects: [layer, font] }, encodeText(''));
    await store.cancelJob({ job: spec.job, reason: 'enough' });
    const findLeftAfter = async (ms: number) => {
      await sql(`update jobs set finished_at = finished_at - ${ms}, touched_at = touched_at - ${ms}`);
      await sql(`update objects set touched_at = touched_at - ${ms}`);
      await store.deleteOld(100 * hourMs);
      return (await sql<{ key: string }>('select key from objects order by key')).map(({ key }) => key);
    };
    expect(await findLeftAfter(23 * hourMs)).toEqual(['o-1', 'o-2', 'o-3']);
    expect(await findLeftAfter(23 * hourMs)).toEqual(['o-1']);
    expect(await findLeftAfter(2 * hourMs)).toEqual([]);
  });

  it('keeps the objects of an upload, and continues an interrupted deletion of an object', async () => {
    const lines = createLines(0, 3);
    const job = await s.create(createJobSpec({ input: { kind: 'blocks' } }));
    const block = { no: 0, from: 0, to: 3, digest: sha256(lines) };
    await store.appendBlock({ job, generation: 1, block, objects: [sha256('a')] }, encodeText(lines));
    expect(await sql('select sha256 from job_objects')).toEqual([{ sha256: sha256('a') }]);
    await store.abandonJob({ job, reason: 'enough' });
    expect(await sql('select sha256 from job_objects')).toEqual([]);
    await store.putObjectPage({ key: 'o-1', page: 0, confirmed: 0 }, encodeText('x'));
    await sql(`with gone as (delete from objects returning key) insert into gone_objects select key from gone`);
    await store.deleteOld(hourMs);
    for (const table of ['gone_objects', "blobs where chunk = 0 and digest = 'o-1'"])
      expect(await sql(`select count(*)::int as n from ${table}`)).toEqual([{ n: 0 }]);
  });

  it('keeps an idempotency key as long as its job', async () => {
    const keys = async () =>
      (await sql<{ key: string }>('select key from submission_keys order by key')).map((r) => r.key);
    const submit = (name: string, digest = createHash('sha256').update(name).digest('hex')) => {
      const spec = createJobSpec({ input: { kind: 'range', from: 0, to: 1 } });
      const key = { owner: 'cluster', key: name, digest };
      return store.createJob({ spec, codeText: 'def map(item): return item\n', key }, encodeText(''));
    };
    await submit('old');
    const ended = await submit('ended');
    await submit('young');
    const upload = createJobSpec({ input: { kind: 'blocks' } });
    await store.createJob(
      { spec: upload, codeText: 'def map(item): return item\n', key: { owner: 'cluster', key: 'upload' } },
      encodeText(''),
    );
    await store.deleteOld(hourMs);
    expect(await keys()).toEqual(['ended', 'old', 'upload', 'young']);
    await store.cancelJob({ job: ended.job.spec.job, reason: 'enough' });
    const back = (ms: number) => `(extract(epoch from now()) * 1000)::bigint - ${ms}`;
    await sql(`update jobs set finished_at = ${back(2 * hourMs)} where id = '${ended.job.spec.job}'`);
    await sql(`update jobs set touched_at = ${back(2 * hourMs)} where id = '${upload.job}'`);
    await sql(`update submission_keys set created_at = ${back(1_000 * hourMs)} where key = 'old'`);
    await store.deleteOld(hourMs);
    expect(await keys()).toEqual(['old', 'young']);
    expect((await submit('old')).key?.verdict).toBe('same');
  });

  it('keeps an upload and its key while its client repeats the request to create it', async () => {
    const own = { spec: createJobSpec({ input: { kind: 'blocks' } }), codeText: 'def map(item): return item\n' };
    const submit = (spec = own.spec) =>
      store.createJob({ ...own, spec, key: { owner: 'cluster', key: 'slow' } }, encodeText(''));
    const pass = () => sql(`update jobs set touched_at = touched_at - ${limits.uploadIdleMs}`);
    await submit();
    for (let paused = 0; paused < 2; paused++) {
      await pass();
      expect(await submit()).toMatchObject({ existed: true, job: { spec: { job: own.spec.job } } });
      expect(await store.deleteOld(hourMs)).toEqual([]);
    }
    // Submissions of another job with the same key do not keep the upload alive. So the upload and its key expire.
    for (let paused = 0; paused < 2; paused++) {
      await pass();
      expect((await submit(createJobSpec({ input: { kind: 'blocks' } }))).key).toEqual({ verdict: 'uploading' });
    }
    expect(await store.deleteOld(hourMs)).toEqual([own.spec.job]);
    expect(await sql('select key from submission_keys')).toEqual([]);
  });

  it.each([
    ['expired jobs', 'is_kept = true', 0],
    ['jobs with keep: false', 'is_kept = false', 0],
    ['jobs that keep only their log', 'is_kept = false, rejected = 1', 120],
  ])('needs as many statements for many %s as for few', async (_, change, left) => {
    const { dataSource } = store.get(Database) as unknown as { dataSource: { logger: { logQuery: () => void } } };
    const countStatements = async (jobs: number): Promise<number> => {
      await Promise.all(Array.from({ length: jobs }, () => s.create()));
      const at = `created_at - ${change === 'is_kept = true' ? 2 * hourMs : hourMs / 2}`;
      await sql(`update jobs set state = 'cancelled', finished_at = ${at}, touched_at = ${at}, ${change}
        where finished_at is null`);
      let statements = 0;
      dataSource.logger.logQuery = () => {
        statements += 1;
      };
      await store.deleteOld(hourMs);
      return statements;
    };
    const few = await countStatements(10);
    expect(few).toBeGreaterThan(0);
    expect(await countStatements(110)).toBe(few);
    expect(await sql('select count(*)::int as n from blocks')).toEqual([{ n: 0 }]);
    expect(await sql('select from jobs where is_kept and has_only_log')).toHaveLength(left);
    expect(await sql('select from jobs')).toHaveLength(left);
  });

  it('continues an interrupted deletion', async () => {
    const job = await s.create();
    const [part] = await s.assign(job, [0, 10]);
    await s.commit(job, part!);
    await sql(`with gone as (delete from jobs returning no) insert into deleted_jobs select no from gone`);
    expect(await store.deleteOld(hourMs)).toEqual([]);
    for (const table of ['outputs', 'parts', 'deleted_jobs'])
      expect(await sql(`select count(*)::int as n from ${table}`)).toEqual([{ n: 0 }]);
  });

  it('deletes an upload if no block, new or repeated, arrived for more than ten minutes', async () => {
    const lines = createLines(0, 3);
    const digest = createHash('sha256').update(lines).digest('hex');
    const append = (job: JobId, no: number) =>
      store.appendBlock({ job, generation: 1, block: { no, from: no * 3, to: no * 3 + 3, digest } }, encodeText(lines));
    const job = await s.create(createJobSpec({ input: { kind: 'blocks' } }));
    const pass = (ms: number) => sql(`update jobs set touched_at = touched_at - ${ms}`);
    const nearlyMs = limits.uploadIdleMs + limits.uploadTouchMs - 60_000;
    await pass(nearlyMs);
    expect(await store.deleteOld(hourMs)).toEqual([]);
    await append(job, 0);
    await pass(nearlyMs);
    expect(await store.deleteOld(hourMs)).toEqual([]);
    expect(await append(job, 0)).toEqual({ outcome: 'same' });
    await pass(nearlyMs);
    expect(await store.deleteOld(hourMs)).toEqual([]);
    await pass(120_000);
    expect(await store.deleteOld(hourMs)).toEqual([job]);
    await expect(append(job, 1)).rejects.toMatchObject({ code: 'JOB_NOT_FOUND' });
  });
});
