// @tier ci
// The views decode in SQL what the store decodes in TypeScript. These tests compare both after real operations.
import type { ListedPart } from '@das/contracts';
import { type JobId, type PartId, parseNodeId } from '@das/kernel';
import { Scenario, createJobSpec } from '@das/store-core/testing/contract';
import { type TestStore, storeDatabasePerTest, testStore } from '../testing/test-store.js';
import { partKinds } from './codes.js';

const postgres = storeDatabasePerTest();
const { sql } = postgres;
const node2 = parseNodeId('node-2');
const toMs = (column: string): string => `(extract(epoch from ${column}) * 1000)::float8`;

let store: TestStore;
let s: Scenario;
beforeEach(async () => {
  store = await testStore(postgres.url);
  s = new Scenario(store, store);
  await s.lead();
});
afterEach(() => store.close());

function loseAttempt(job: JobId, part: PartId, reason: string) {
  const ended = [{ job, generation: 1, part, attempt: 1, reason, end: 'nodeLost' as const }];
  return store.savePlan({ leaderRef: s.leaderRef(), parts: [], cuts: [], attempts: [], ended });
}

/** Creates a job that has each stored form of an attempt. */
async function createEventfulJob(): Promise<JobId> {
  const job = await s.create(createJobSpec({ input: { kind: 'range', from: 0, to: 12 }, options: { retries: 1 } }));
  const [plain, lost, outrun, retried, unfinished, returned] = await s.assign(job, [0, 1, 2, 3, 6, 9, 10, 12]);
  await s.commit(job, plain!, { more: { timing: { slot: 1, phases: [40_000, 2, 3, 4] } } });
  await loseAttempt(job, lost!, 'node-1 is unavailable');
  await s.lead();
  for (const part of [lost!, outrun!]) {
    await s.save(job, { attempts: [[part, 2]] }, 1, node2);
    await s.commit(job, part, {}, 2);
  }
  const done = [[3, 4] as const, [5, 6] as const];
  const [retry] = (await s.commit(job, retried!, { done, failed: [4] })).children;
  await s.save(job, { attempts: [[retry!.part, 1]] }, 1, node2);
  await s.commit(job, retry!.part, { done: [], failed: [4] });
  const [rest] = (await s.commit(job, unfinished!, { done: [[6, 7]], unfinished: [[7, 9]] })).children;
  await s.save(job, { attempts: [[rest!.part, 1]] });
  const failures = [{ item: 8, code: 'SCRIPT_RAISED', message: 'item 8 raised', retry: false as const }];
  await s.commit(job, rest!.part, { done: [[7, 8]], more: { failures } });
  await s.save(job, { ended: [[returned!, 1]] });
  return job;
}

const listParts = async (job: JobId): Promise<ListedPart[]> =>
  (await store.listParts({ job, limit: 100, withDivided: true })).parts;

/** The finished pieces of the divided parts. The store lists the attempt of the divided part for each of them again. */
const pieces = ['map:3-4', 'map:5-6', 'map:6-7', 'map:7-8', 'map:8-9'];

it('explains each attempt in one row', async () => {
  await createEventfulJob();
  const rows = await sql<{ line: string }>(`select concat_ws(' ', part, attempt, node, outcome, reason) as line
    from attempt_history order by from_item, attempt`);
  expect(rows.map(({ line }) => line)).toEqual([
    'map:0-1 1 node-1 committed',
    'map:1-2 1 node-1 lost node-1 is unavailable',
    'map:1-2 2 node-2 committed',
    'map:2-3 1 node-1 ended another attempt committed',
    'map:2-3 2 node-2 committed',
    'map:3-6 1 node-1 divided failed items run again in new parts',
    'map:4-5~1 1 node-2 failed item 4 raised',
    'map:6-9 1 node-1 divided unfinished items continue in new parts',
    'map:7-9 1 node-1 divided an item failed permanently',
    'map:9-10 1 node-1 ended lost',
    'map:10-12 1 node-1 running',
  ]);
});

describe.each(['running', 'cancelled'])('a %s job', (state) => {
  let job: JobId;
  beforeEach(async () => {
    job = await createEventfulJob();
    if (state === 'cancelled') await store.cancelJob({ job, reason: 'enough' });
  });

  it('has the same attempts in attempt_history as in the store', async () => {
    const parts = (await listParts(job)).filter(({ part }) => !pieces.includes(part));
    const expected = parts.flatMap(({ part, attempts }) =>
      attempts.map(({ attempt, node, term, startedAt, endedAt, state, reason }) => {
        return { part, attempt, node, term, startedAt, endedAt: endedAt ?? null, state, reason: reason ?? null };
      }),
    );
    const rows = await sql(`select part, attempt, node, term::int, ${toMs('started_at')} as "startedAt",
        ${toMs('started_at')} + duration_ms as "endedAt",
        case when outcome = 'running' then 'live' when outcome in ('lost', 'ended') then 'ended' else 'committed' end as state,
        case when outcome in ('lost', 'ended') then reason end as reason
      from attempt_history where job = '${job}' order by from_item, to_item, attempt`);
    expect(rows).toEqual(expected);
  });

  it('has the same parts in part_overview as in the store', async () => {
    const expected = (await listParts(job)).map(({ part, kind, state, attempts, failure, failures }) => ({
      part,
      kind,
      // The API lists a replaced part as committed, with a list of failures.
      state: failures === undefined ? state : 'replaced',
      attempts: attempts.length,
      failure_code: failure?.code ?? null,
      phases: attempts.find(({ phases }) => phases !== undefined)?.phases ?? null,
    }));
    const rows = await sql(`select part, kind, state, attempts, failure_code,
        case when queued_ms is not null then array[queued_ms, start_ms, fetch_ms, busy_ms] end as phases
      from part_overview where job = '${job}' order by from_item, to_item, tries`);
    expect(rows).toEqual(expected);
  });

  it('is the same in job_overview as in the store', async () => {
    const { createdAt, finishedAt = null, failure } = (await store.getJob({ job })).job!;
    const rows = await sql(`select job, state, items::int, ${toMs('created_at')} as "createdAt",
      ${toMs('finished_at')} as "finishedAt", failure_message as message from job_overview`);
    expect(rows).toEqual([{ job, state, items: 12, createdAt, finishedAt, message: failure?.message ?? null }]);
  });
});

it.each(['part_overview', 'attempt_history'])('finds the rows of one job in %s with an index', async (view) => {
  await sql(`insert into jobs (id, state, sealed, items, retries, reduces, code, spec)
      select n, 'succeeded', true, 10, 0, false, '', '{}' from generate_series(1, 1000) as n;
    insert into parts (job_no, generation, kind, from_item, to_item, tries, state, busy_ms, fatal, attempts, failure)
      select no, 1, 1, item, item + 1, 0, 0, 0, false, '[]', '' from jobs, generate_series(0, 9) as item;
    analyze`);
  const plan = await sql(`explain select * from ${view} where job = '7'`);
  expect(JSON.stringify(plan)).not.toContain('Seq Scan on parts');
});

it('names each kind of part', async () => {
  await s.create();
  await sql(`insert into open_parts (job_no, generation, kind, from_item, to_item, tries, attempts)
    select no, 1, kind, kind, kind + 1, 0, '[]' from jobs, generate_series(0, ${partKinds.length - 1}) as kind`);
  expect(await sql('select kind from part_overview order by from_item')).toEqual(partKinds.map((kind) => ({ kind })));
});

it('shows texts that Postgres cannot decode, and jobs with damaged JSON', async () => {
  const text = 'NUL \0, half \ud83d, whole 😀, "quoted" \\u0000 \\\0\n\u001b';
  const shown = 'NUL ?, half ?, whole 😀, "quoted" \\u0000 \\?\n\u001b';
  const [job, part] = await s.start();
  await store.cancelJob({ job: await s.create(), reason: 'damaged' });
  await sql(`update jobs set failure = '{"message":"\\x' where state = 'cancelled'`);
  const attempts = JSON.stringify([[1, 'node-1', 1, 1, 1, text, null]]);
  await sql(`update open_parts set attempts = $$${attempts}$$`);
  await s.save(job, { attempts: [[part, 2]] });
  await s.commit(job, part, { done: [], more: { fatal: { code: 'SCRIPT_RAISED', message: 'fatal' } } }, 2);
  await sql(`update parts set failure = $$${JSON.stringify({ code: 'SCRIPT_RAISED', message: text })}$$`);
  expect(await sql('select reason from attempt_history')).toEqual([{ reason: shown }, { reason: shown }]);
  expect(await sql('select failure_message from part_overview')).toEqual([{ failure_message: shown }]);
  expect(await sql('select distinct failure_message from job_overview')).toEqual([{ failure_message: null }]);
});
