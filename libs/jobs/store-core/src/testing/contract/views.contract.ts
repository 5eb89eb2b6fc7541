/// <reference types="jest" />
import { type EventKind, jobEventSchema, commandSchema, limits } from '@das/contracts';
import type { JobId, PartId } from '@das/kernel';
import { type NewScenario, createLines, node1, createJobSpec, decodeText, type Scenario } from './scenario.js';

export function viewRules(given: NewScenario): void {
  describe('reading', () => {
    let s: Scenario;
    beforeEach(async () => {
      s = await given();
    });

    it('returns output pages in item order for any order of commits, and stops before a gap if requested', async () => {
      const job = await s.create();
      const parts = await s.assign(job, [0, 3, 6, 10]);
      await s.commit(job, parts[2]!);
      await s.commit(job, parts[0]!);
      expect(await s.readOutput(job)).toBe(createLines(0, 3) + createLines(6, 10));
      expect(await s.readOutput(job, { contiguousFrom: 0 })).toBe(createLines(0, 3));
      expect(await s.readOutput(job, { after: { from: 0, seq: 0 }, contiguousFrom: 3 })).toBe('');
      await s.commit(job, parts[1]!);
      expect(await s.readOutput(job, { after: { from: 0, seq: 0 }, contiguousFrom: 3 })).toBe(createLines(3, 10));
      expect((await s.store.readOutput({ job, kind: 'map', bucket: 0, skipFailed: false })).body).toMatchObject({
        state: 'running',
        generation: 1,
        more: false,
      });
    });

    it('returns results in the order of their commits, and a retried item only with its final outcome', async () => {
      const job = await s.create(createJobSpec({ options: { retries: 1 } }));
      const parts = await s.assign(job, [0, 3, 9, 10]);
      const readFrom = (commit: number) => s.readOutput(job, { after: { commit, from: -1, seq: 0 } });
      expect((await s.commit(job, parts[2]!, { done: [], failed: [9] })).commit).toBeUndefined();
      expect(await s.commit(job, parts[1]!)).toMatchObject({ commit: 1, hasOtherRows: false });
      expect(await s.commit(job, parts[0]!)).toMatchObject({ commit: 2 });
      const again = 'map:9-10~1' as PartId;
      await s.save(job, { attempts: [[again, 1]] });
      expect(await s.commit(job, again, { done: [], failed: [9] })).toMatchObject({ commit: 3, hasOtherRows: true });
      const error = '{"$error":{"code":"SCRIPT_RAISED","message":"item 9 raised","item":9}}\n';
      expect(await readFrom(0)).toBe(createLines(3, 9) + createLines(0, 3) + error);
      expect(await readFrom(2)).toBe(createLines(0, 3) + error);
    });

    it('numbers concurrent commits of two instances without gaps, in the order in which they become visible', async () => {
      const job = await s.create();
      const parts = await s.assign(job, [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10]);
      const commits = Promise.all(parts.map((part, i) => s.commit(job, part, {}, 1, 1, i % 2 ? s.store : s.other)));
      const seen: number[] = [];
      while (seen.length < parts.length) {
        const after = { commit: seen.length + 1, from: -1, seq: 0 };
        const { body } = await s.store.readOutput({ job, kind: 'map', bucket: 0, skipFailed: false, after });
        for (const { commit, from } of body.rows) expect(commit).toBe(seen.push(from));
      }
      expect((await commits).map(({ commit = 0 }) => seen[commit - 1])).toEqual([...parts.keys()]);
    });

    it('limits a page of output in bytes, and returns a large row completely', async () => {
      const job = await s.create();
      const size = limits.pageBytesMax / 2 - 1;
      const rows = [size, size, 100, limits.pageBytesMax, 5].map((bytes, i) => ({
        row: { kind: 'map' as const, bucket: 0, from: i * 2, to: i * 2 + 2, seq: 0 },
        text: `"${'é'.repeat(Math.floor((bytes - 3) / 2))}${'.'.repeat((bytes - 3) % 2)}"\n`,
      }));
      const parts = await s.assign(job, [0, 2, 4, 6, 8, 10]);
      for (const [i, part] of parts.entries()) await s.commit(job, part, { rows: [rows[i]!] });
      const pages: number[][] = [];
      let after: { from: number; seq: number } | undefined;
      let text = '';
      for (let more = true; more;) {
        const { body, raw } = await s.store.readOutput({
          job,
          kind: 'map',
          bucket: 0,
          skipFailed: false,
          after,
        });
        if (body.rows.length > 0) pages.push(body.rows.map(({ bytes }) => bytes));
        expect(raw.length).toBe(body.rows.reduce((sum, { bytes }) => sum + bytes, 0));
        expect(raw.length).toBeLessThanOrEqual(limits.pageBytesMax);
        text += decodeText(raw);
        after = body.rows.at(-1) ?? after;
        more = body.more;
      }
      expect(pages).toEqual([[size, size], [100], [limits.pageBytesMax], [5]]);
      expect(text).toBe(rows.map((row) => row.text).join(''));
    });

    it('fills a page of output with the row after a skipped failure', async () => {
      const [job, part] = await s.start(createJobSpec({ options: { retries: 0 } }));
      const text = `${'1'.repeat(limits.pageBytesMax - 1)}\n`;
      const row = { kind: 'map' as const, bucket: 0, from: 1, to: 10, seq: 0 };
      await s.commit(job, part, { done: [[1, 10]], failed: [0], rows: [{ row, text }] });
      expect((await s.readOutput(job, { skipFailed: true, contiguousFrom: 0 })).length).toBe(text.length);
    });

    it('returns the buckets of a shuffle separately', async () => {
      const [job, part] = await s.start(createJobSpec({ functions: { reduce: true }, options: { retries: 0 } }));
      const row = (bucket: number, from: number, to: number) => ({
        row: { kind: 'shuffle' as const, bucket, from, to, seq: 0 },
        text: `["k",${bucket}${from}]\n`,
      });
      await s.commit(job, part, {
        done: [
          [0, 4],
          [5, 10],
        ],
        failed: [4],
        rows: [row(0, 0, 4), row(3, 0, 4), row(3, 5, 10)],
      });
      expect(await s.readOutput(job, { kind: 'shuffle', bucket: 3 })).toBe('["k",30]\n["k",35]\n');
      expect(await s.readOutput(job, { kind: 'shuffle', bucket: 1 })).toBe('');
      expect(await s.readOutput(job)).toBe('');
    });

    it('continues the list of jobs where a page ended, although the last job of that page was deleted', async () => {
      const uploads = new Set<JobId>();
      for (let i = 0; i < 2; i++) uploads.add(await s.create(createJobSpec({ input: { kind: 'blocks' } })));
      const { jobs, next } = await s.store.listJobs({ limit: 1 });
      const deleted = jobs[0]!.spec.job;
      await s.store.abandonJob({ job: deleted, reason: 'the upload broke' });
      const rest = await s.store.listJobs({ limit: 1, cursor: next! });
      expect(rest.jobs.map(({ spec }) => spec.job)).toEqual([...uploads].filter((job) => job !== deleted));
    });

    it('lists jobs in pages, all jobs newest first and open jobs oldest first', async () => {
      const jobs: JobId[] = [];
      for (let i = 0; i < 5; i++) jobs.push(await s.create());
      await s.store.cancelJob({ job: jobs[2]!, reason: 'enough' });
      const first = await s.store.listJobs({ limit: 3 });
      const second = await s.store.listJobs({ limit: 3, cursor: first.next });
      const ids = [...first.jobs, ...second.jobs].map(({ spec }) => spec.job);
      expect(new Set(ids)).toEqual(new Set(jobs));
      expect({ ids: ids.length, next: second.next }).toEqual({ ids: 5, next: undefined });
      expect((await s.store.listJobs({ limit: 10, state: 'cancelled' })).jobs.map(({ spec }) => spec.job)).toEqual([
        jobs[2],
      ]);
      const open = (await s.store.loadJobs({})).jobs.map(({ record }) => record.spec.job);
      expect(open).toEqual([...ids].reverse().filter((id) => id !== jobs[2]));
      expect((await s.store.loadJobs({ after: open[1]! })).jobs.map(({ record }) => record.spec.job)).toEqual(
        open.slice(2),
      );
      expect((await s.store.loadJobs({ job: jobs[2]! })).jobs).toMatchObject([{ record: { state: 'cancelled' } }]);
    });

    it('lists only the commands that run once, or only the other jobs', async () => {
      const command = commandSchema.parse({ run: 'words', words: ['true'], once: true });
      const job = await s.create();
      const once = await s.create(createJobSpec({ command }));
      const list = async (filter: object): Promise<JobId[]> =>
        (await s.store.listJobs({ limit: 10, ...filter })).jobs.map(({ spec }) => spec.job);
      expect(await list({ once: true })).toEqual([once]);
      expect(await list({ once: false })).toEqual([job]);
    });

    it('lists the jobs of one folder, whatever its path contains', async () => {
      const odd = `/a/\0${Array.from({ length: 4_000 }, (_, at) => String.fromCodePoint(0x4e00 + at)).join('')}`;
      const create = (folder: string) =>
        s.create(createJobSpec({ options: { origin: { client: '', folder, sources: [] } } }));
      const own = await create('/a');
      const other = await create(odd);
      await s.create();
      const list = async (folder: string): Promise<JobId[]> =>
        (await s.store.listJobs({ limit: 10, folder })).jobs.map(({ spec }) => spec.job);
      expect(await list('/a')).toEqual([own]);
      expect(await list(odd)).toEqual([other]);
      expect(await list('/')).toEqual([]);
    });

    it('lists samples only on request', async () => {
      const job = await s.create();
      const sample = await s.create(createJobSpec({ options: { sample: 10 } }));
      const list = async (filter: object): Promise<JobId[]> =>
        (await s.store.listJobs({ limit: 10, ...filter })).jobs.map(({ spec }) => spec.job);
      expect(await list({})).toEqual([job]);
      expect(await list({ sample: true })).toEqual([sample]);
      const { rows } = await s.store.listJobRows({ limit: 10, groups: [], running: [] });
      expect(rows.map((row) => row.job)).toEqual([job]);
      expect((await s.store.summarizeJobs({ hours: 1 })).open).toBe(1);
    });

    it('lists jobs with the number of committed items, for every final state', async () => {
      const ends = {
        cancelled: (job: JobId) => s.store.cancelJob({ job, reason: 'enough' }),
        failed: (job: JobId) => s.advance(job, 'failed'),
        running: () => Promise.resolve(),
      };
      for (const [state, end] of Object.entries(ends)) {
        const job = await s.create(createJobSpec({ options: { retries: 0 } }));
        const [part] = await s.assign(job, [0, 5, 10]);
        await s.commit(job, part!, { done: [[0, 4]], failed: [4] });
        await end(job);
        const { jobs, counts } = await s.store.listJobs({ limit: 1 });
        expect(jobs).toMatchObject([{ spec: { job }, state }]);
        expect(counts).toEqual([{ committed: 4, failed: 1, open: state === 'running' ? 1 : 0 }]);
      }
    });

    it('lists the jobs that ended last, also if newer jobs ended before them', async () => {
      const create = () => s.create(createJobSpec({ options: { retries: 0 } }));
      const long = await create();
      const short = await create();
      const open = await create();
      for (const job of [short, long]) await s.advance(job, 'failed');
      const { rows } = await s.store.listJobRows({ limit: 10, groups: [], running: [open], lastEnded: true });
      expect(rows.map(({ job }) => job).sort()).toEqual([long, short].sort());
      const [first, second] = rows.map(({ finishedAt = 0 }) => finishedAt) as [number, number];
      expect(first).toBeGreaterThanOrEqual(second);
    });

    it('finds a job by the error of any failed item, also with quotes', async () => {
      const job = await s.create(createJobSpec({ options: { retries: 0 } }));
      const [part] = await s.assign(job, [0, 10]);
      const failures = ['first', 'no key "Second"'].map((message, n) => ({
        item: 8 + n,
        code: 'ITEM_RAISED',
        message,
      }));
      await s.commit(job, part!, { done: [[0, 8]], more: { failures } });
      const count = async (search: string) =>
        (await s.store.listJobRows({ limit: 10, groups: [], running: [], search })).rows.length;
      expect(await count('first')).toBe(1);
      expect(await count('key "second"')).toBe(1);
      expect(await count('third')).toBe(0);
    });

    it('lists rows without code, by state, text and time, in pages', async () => {
      const row = async (request: Partial<Parameters<typeof s.store.listJobRows>[0]>) =>
        s.store.listJobRows({ limit: 50, groups: [], running: [], ...request });
      const names = ['Alpha', 'beta', 'gamma 1', 'gamma 2'];
      const jobs: JobId[] = [];
      for (const name of names) jobs.push(await s.create(createJobSpec({ name, options: { retries: 0 } })));
      const [done, failed, open, other] = jobs as [JobId, JobId, JobId, JobId];
      const [part] = await s.assign(done, [0, 10]);
      await s.commit(done, part!);
      await s.advance(done, 'succeeded');
      await s.advance(failed, 'failed');
      await s.store.cancelJob({ job: other, reason: 'enough' });

      const all = await row({});
      expect(all.rows.map(({ job }) => job).sort()).toEqual([...jobs].sort());
      expect(all.next).toBeUndefined();
      const bytes = new TextEncoder().encode(createLines(0, 10)).length;
      expect(all.rows.find(({ job }) => job === done)).toMatchObject({
        name: 'Alpha',
        state: 'succeeded',
        sealed: true,
        items: 10,
        committed: 10,
        failed: 0,
        result: { bytes, complete: true },
      });
      const find = async (request: Parameters<typeof row>[0]) =>
        (await row(request)).rows.map(({ name }) => name).sort();
      expect(await find({ search: 'GAMMA' })).toEqual(['gamma 1', 'gamma 2']);
      expect(await find({ search: done.toUpperCase() })).toEqual(['Alpha']);
      expect(await find({ search: 'a\0' })).toEqual([]);
      expect(await find({ search: 'enough' })).toEqual(['gamma 2']);
      expect(await find({ groups: ['failed', 'cancelled'] })).toEqual(['beta', 'gamma 2']);
      expect(await find({ groups: ['running'], running: [open] })).toEqual(['gamma 1']);
      expect(await find({ groups: ['waiting'], running: [open] })).toEqual([]);
      expect(await find({ groups: ['waiting'] })).toEqual(['gamma 1']);
      expect(await find({ before: all.rows.at(-1)!.createdAt })).toEqual([]);

      const first = await row({ limit: 3 });
      const second = await row({ limit: 3, cursor: first.next! });
      expect([...first.rows, ...second.rows].map(({ job }) => job)).toEqual(all.rows.map(({ job }) => job));
      expect({ rows: first.rows.length, next: second.next }).toEqual({ rows: 3, next: undefined });

      const { hours, ...totals } = await s.store.summarizeJobs({ hours: 24 });
      expect(totals).toEqual({ open: 1, succeeded: 1, failed: 1, cancelled: 1 });
      expect(hours).toHaveLength(24);
      const sum = (key: 'succeeded' | 'failed' | 'cancelled') => hours.reduce((total, hour) => total + hour[key], 0);
      expect(sum('succeeded')).toBe(1);
      expect(sum('failed')).toBe(1);
      expect(sum('cancelled')).toBe(1);
    });

    it('lists parts in pages, in order and with their attempts', async () => {
      const job = await s.create();
      const parts = await s.assign(job, [0, 2, 9, 10]);
      await s.commit(job, parts[1]!, { done: [[2, 4]], unfinished: [[4, 9]] });
      const all = ['map:0-2', 'map:2-4', 'map:4-9', 'map:9-10'];
      const { parts: page, more } = await s.store.listParts({ job, limit: 3 });
      expect(page.map(({ part }) => part)).toEqual(all.slice(0, 3));
      expect(more).toBe(true);
      const rest = await s.store.listParts({ job, limit: 3, after: page[2]!.part });
      expect(rest.parts.map(({ part }) => part)).toEqual(all.slice(3));
      expect(rest.more).toBe(false);
      expect(page[1]).toMatchObject({
        state: 'committed',
        busyMs: 10,
        attempts: [{ attempt: 1, node: node1, term: s.term, state: 'committed' }],
      });
      expect((await s.store.loadParts({ job, generation: 1, after: parts[0]! })).parts.map(({ part }) => part)).toEqual(
        ['map:4-9', 'map:9-10'],
      );
    });

    it('tells the leader how old a job with a deadline is', async () => {
      const late = await s.create(createJobSpec({ options: { deadlineMs: 60_000 } }));
      const other = await s.create();
      const { jobs } = await s.store.loadJobs({});
      const ages = new Map(jobs.map(({ record }) => [record.spec.job, record.ageMs]));
      expect(ages.get(late)).toBeGreaterThanOrEqual(0);
      expect(ages.get(late)).toBeLessThan(60_000);
      expect(ages.get(other)).toBeUndefined();
    });

    it('appends each event of a job once and in order, and reads them by position and kind', async () => {
      const job = await s.create();
      const other = await s.create();
      const note = (key: string, of = job) => ({
        key,
        event: { event: 'note' as const, job: of, at: 1, message: `${key}\0` },
      });
      await s.store.appendEvents({ events: [note('b'), note('b', other), note('a'), note('b')] });
      await s.store.appendEvents({ events: [note('a'), note('c')] });
      const first = await s.store.readEvents({ job, after: 0, limit: 2 });
      expect(first).toMatchObject({
        events: [{ event: { state: 'running' } }, { event: note('b').event }],
        more: true,
      });
      const rest = await s.store.readEvents({ job, after: first.events[1]!.seq, limit: 2 });
      expect(rest).toMatchObject({ events: [{ event: note('a').event }, { event: note('c').event }], more: false });
      expect((await s.store.readEvents({ job: other, after: 0, limit: 9, kinds: ['note'] })).events).toHaveLength(1);
      expect(await s.store.findNewestEvent({ job, kind: 'note' })).toEqual({ seq: rest.events[1]!.seq });
      expect(await s.store.findNewestEvent({ job, kind: 'log' })).toEqual({ seq: 0 });
    });

    it('reads the events of standard error alone, or as a part of the log', async () => {
      const job = await s.create();
      const source = { event: 'log', job, at: 1, node: 'node-1', part: 'map:0-1', attempt: 1, lines: [] };
      const events = ['stdout', 'stderr'].map((stream) => ({
        key: stream,
        event: jobEventSchema.parse({ ...source, stream }),
      }));
      await s.store.appendEvents({ events });
      const read = async (kind: EventKind) =>
        (await s.store.readEvents({ job, after: 0, limit: 9, kinds: [kind] })).events;
      const log = await read('log');
      expect(log.length).toBe(2);
      expect(await read('stderr')).toEqual([log[1]]);
      expect(await s.store.findNewestEvent({ job, kind: 'log' })).toEqual({ seq: log[1]?.seq });
    });

    it.each([
      [40, 2],
      [110, 1],
    ])('ends a page of events at 1 MiB, but not before its first event: %i long lines', async (length, fitting) => {
      const job = await s.create();
      const lines = Array.from({ length }, () => 'x'.repeat(10_000));
      const source = { node: 'n1' as never, part: 'map:0-1' as never, attempt: 1, stream: 'stdout' as const };
      const event = { event: 'log' as const, job, at: 1, ...source, lines };
      await s.store.appendEvents({ events: ['a', 'b', 'c'].map((key) => ({ key, event })) });
      const { events, more } = await s.store.readEvents({ job, after: 0, limit: 9, kinds: ['log'] });
      expect({ events: events.length, more }).toEqual({ events: fitting, more: true });
    });
  });
}
