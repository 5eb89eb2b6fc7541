/// <reference types="jest" />
import { type JobOptions, formatPartId, limits } from '@das/contracts';
import type { JobId } from '@das/kernel';
import { type NewScenario, type Scenario, code, createJobSpec, node1, none } from './scenario.js';

const hourMs = 3_600_000;
const oneItem = { kind: 'range', from: 0, to: 1 } as const;

/** Creates a job with one item, and offers a free slot for it. */
const offer = (s: Scenario, options: JobOptions, owner?: string) =>
  s.store.createJob({ spec: createJobSpec({ options, owner, input: oneItem }), codeText: code, startOn: node1 }, none);
const create = async (s: Scenario, options: JobOptions, owner?: string): Promise<JobId> =>
  (await offer(s, options, owner)).job.spec.job;
const load = async (s: Scenario, job: JobId) => (await s.store.loadJobs({ job, newOptions })).jobs[0]!.record;
const newOptions = ['quotas', 'tenant', 'perTenant', 'delayMs', 'startAt'];
const toIds = ({ jobs }: { jobs: { record: { spec: { job: JobId } } }[] }): JobId[] =>
  jobs.map(({ record }) => record.spec.job);

export function quotaRules(given: NewScenario): void {
  describe('quotas', () => {
    valueRules(given);
    urgentRules(given);
    pauseRules(given);
  });
  describe('tenants', () => listRules(given));
  describe('delayed jobs', () => delayRules(given));
}

function valueRules(given: NewScenario): void {
  const slow = { quotas: [{ key: 'api', rate: '1/h' }] };
  const reserve = (s: Scenario, job: JobId) => s.other.reserveStarts({ job, count: 1, leadMs: 0 });

  it('space the starts of all jobs of an owner with the same key, and of no other job', async () => {
    const s = await given();
    const jobs = [await create(s, slow), await create(s, slow), await create(s, slow)];
    const stranger = await create(s, slow, 'bob');
    const times = (await Promise.all(jobs.map((job) => reserve(s, job)))).map(({ firstAt }) => firstAt).sort();
    expect(times.map((at) => at - times[0]!)).toEqual([0, hourMs + 50, 2 * (hourMs + 50)]);
    const { firstAt, now } = await reserve(s, stranger);
    expect(firstAt).toBe(now);
  });

  it('take the values of the newest job, and keep the time of their last start', async () => {
    const s = await given();
    const old = await create(s, slow);
    const first = await reserve(s, old);
    await create(s, { quotas: [{ key: 'api', rate: '1/m', concurrency: 3 }] });
    expect(await reserve(s, old)).toMatchObject({ firstAt: first.firstAt + 60_050, gapMs: 60_050 });
    expect((await load(s, old)).quotas).toMatchObject([{ key: 'api', rate: '1/m', concurrency: 3 }]);
    await create(s, { quotas: [{ key: 'api' }] });
    expect(await reserve(s, old)).toMatchObject({ gapMs: 0 });
  });

  it('keep the limits of a tenant if a job names none', async () => {
    const s = await given();
    await create(s, { tenant: 'acme', perTenant: { rate: '1/m' } });
    const plain = await create(s, { tenant: 'acme' });
    expect((await load(s, plain)).quotas).toMatchObject([{ rate: '1/m' }]);
    await create(s, { tenant: 'acme', perTenant: {} });
    expect(await reserve(s, plain)).toMatchObject({ gapMs: 0 });
  });

  it('let a slow tenant reserve no start of its pool in advance', async () => {
    const s = await given();
    const pool = { quotas: [{ key: 'pool', rate: '100/s' }], perTenant: { rate: '1/h' } };
    const acme = await create(s, { ...pool, tenant: 'acme' });
    const zeta = await create(s, { ...pool, tenant: 'zeta' });
    const first = await s.store.reserveStarts({ job: acme, count: 5, leadMs: 0 });
    expect(first.count).toBe(1);
    expect(await reserve(s, acme)).toMatchObject({ count: 0, firstAt: first.firstAt + hourMs + 50 });
    const { firstAt, now } = await reserve(s, zeta);
    expect(firstAt).toBe(Math.max(now, first.firstAt + 10.5));
  });

  it('leave the first start to the leader if they have a limit', async () => {
    const s = await given();
    expect((await offer(s, { quotas: [{ key: 'free' }], tenant: 'acme' })).started).toBeDefined();
    expect((await offer(s, { tenant: 'acme', perTenant: { concurrency: 5 } })).started).toBeUndefined();
  });

  it('name the unstarted job before a job in the line of its tenant', async () => {
    const s = await given();
    const inLine = (tenant: string) => ({ tenant, perTenant: { concurrency: 1 } });
    const first = await create(s, inLine('acme'));
    await s.locks?.pass(2);
    expect((await offer(s, inLine('zeta'))).job.follows).toBeUndefined();
    const second = (await offer(s, inLine('acme'))).job;
    expect(second.follows).toBe(first);
    expect((await load(s, second.spec.job)).follows).toBe(first);
    await s.assign(first, [0, 1]);
    expect((await load(s, second.spec.job)).follows).toBeUndefined();
  });
}

function urgentRules(given: NewScenario): void {
  it('offer a new leader the started jobs and the newest ones first', async () => {
    const s = await given();
    const inLine = { tenant: 'acme', perTenant: { concurrency: 1 } };
    const started = await create(s, inLine);
    const waiting = await create(s, inLine);
    await s.assign(started, [0, 1]);
    await s.locks?.pass(limits.urgentJobsMs + 1);
    const newest = await create(s, inLine);
    const page = await s.store.loadJobs({ newOptions, isUrgent: true });
    expect(toIds(page)).toEqual([started, newest]);
    expect(page.jobs[1]?.record.follows).toBe(waiting);
  });
}

function pauseRules(given: NewScenario): void {
  const acme = { quotas: [{ key: 'pool' }], tenant: 'acme', retries: 0 };
  const pause = (s: Scenario, job: JobId, tries: number, pauseMs: number) => {
    const failures = [{ item: 0, code: 'ITEM_RAISED', message: '429', retry: { pauseMs } }];
    return s.commit(job, formatPartId('map', 0, 1, tries), { done: [], more: { failures } });
  };

  it('pause for one tenant when an item asks for it, which uses no retry', async () => {
    const s = await given();
    const job = await create(s, acme);
    expect(await pause(s, job, 0, hourMs)).toMatchObject({ failed: [], children: [{ tries: 1, pauses: 1 }] });
    const later = await offer(s, acme);
    expect(later).toMatchObject({ job: { cut: 0 } });
    expect(later.started).toBeUndefined();
    expect(await s.open(later.job.spec.job)).toEqual([]);
    expect(later.job.quotas?.[0]?.pausedMs).toBeGreaterThan(hourMs / 2);
    expect((await offer(s, { ...acme, tenant: 'zeta' })).started).toBeDefined();
  });

  it('fail an item that asks for one pause too many', async () => {
    const s = await given();
    const job = await create(s, acme);
    for (let tries = 0; tries < limits.pausesMax; tries += 1) {
      const { children } = await pause(s, job, tries, 0);
      await s.save(job, { attempts: [[children[0]!.part, 1]] });
    }
    expect(await pause(s, job, limits.pausesMax, 0)).toMatchObject({ children: [], failed: [{ message: '429' }] });
  });
}

function listRules(given: NewScenario): void {
  it('filter both lists by their whole name, within the jobs of an owner', async () => {
    const s = await given();
    const tenant = "o'neil: 100%";
    const own = await create(s, { tenant });
    const foreign = await create(s, { tenant }, 'bob');
    await create(s, { tenant: `${tenant} Ltd` });
    const { jobs } = await s.store.listJobs({ tenant, owner: 'admin', limit: 10 });
    expect(jobs.map(({ spec }) => spec.job)).toEqual([own]);
    const listRows = async (filter: object) =>
      (await s.store.listJobRows({ limit: 10, groups: [], running: [], ...filter })).rows;
    expect(await listRows({ tenant, owner: 'bob' })).toMatchObject([{ job: foreign, tenant }]);
    expect(await listRows({ tenant })).toHaveLength(2);
    expect(await listRows({ search: 'NEIL' })).toHaveLength(3);
  });
}

function delayRules(given: NewScenario): void {
  it('reach the leader only when they are nearly due, and then once', async () => {
    const s = await given();
    const job = await create(s, { delayMs: hourMs });
    expect(toIds(await s.store.loadJobs({ newOptions }))).toEqual([]);
    expect(toIds(await s.store.wakeJobs({ newOptions }))).toEqual([]);
    await s.locks?.pass(hourMs - limits.wakeAheadMs);
    expect(toIds(await s.store.wakeJobs({ newOptions }))).toEqual([job]);
    expect(toIds(await s.other.wakeJobs({ newOptions }))).toEqual([]);
    expect(toIds(await s.store.loadJobs({ newOptions }))).toEqual([job]);
  });

  it('get no attempt before their time, whatever the leader asks for', async () => {
    const s = await given();
    const job = await create(s, { delayMs: hourMs });
    await s.assign(job, [0, 1]);
    expect(await s.open(job)).toEqual([]);
    await s.locks?.pass(hourMs);
    await s.assign(job, [0, 1]);
    expect(await s.open(job)).toHaveLength(1);
  });

  it('start at once if their time has passed, and count their deadline from the start', async () => {
    const s = await given();
    const { job: past } = await offer(s, { startAt: '2001-01-01T01:00:00+01:00', deadlineMs: 5_000 });
    expect(past).toMatchObject({ startAt: past.createdAt });
    const { job: future } = await offer(s, { startAt: '2101-01-01T01:00:00+01:00', deadlineMs: 5_000 });
    await s.locks?.pass(1);
    expect(await load(s, future.spec.job)).toMatchObject({ ageMs: 0 });
    expect(future.startAt).toBe(4_133_980_800_000);
  });

  it('can be moved in both directions until their time', async () => {
    const s = await given();
    const job = await create(s, { delayMs: 2 * hourMs });
    const move = (delayMs: number | null) => s.store.changeJob({ job, changes: { delayMs } });
    expect((await move(3 * hourMs)).job.startsInMs).toBeGreaterThan(2 * hourMs);
    expect(toIds(await s.store.loadJobs({ newOptions }))).toEqual([]);
    expect((await move(null)).job.startsInMs).toBeUndefined();
    expect(toIds(await s.store.loadJobs({ newOptions }))).toEqual([job]);
    expect((await move(hourMs)).outcome).toBe('started');
  });
}
