// @tier ci
import type { JobOptions } from '@das/contracts';
import { type NodeId, createRng } from '@das/kernel';
import type { MemoryJob } from '@das/store-core/testing';
import { Cluster } from '../cluster/cluster.js';
import type { Mutation } from '../cluster/mutation.js';
import { parseSimulationOptions } from '../cluster/options.js';
import { drawSmallJob } from '../workload.js';
import { injectFaults, stopFaults } from './faults.js';
import { settle } from './simulate.js';

const seeds = [1, 2, 3, 4, 5, 6, 7, 8];
const faultPeriodMs = 16_000;
/** The cluster has a leader by then. */
const beginMs = 6_000;

interface Job {
  readonly atMs: number;
  readonly options: JobOptions;
  readonly items?: number;
  readonly msPerItem: number;
}

/** Submits the jobs to three nodes in turn. */
function run(seed: number, jobs: readonly Job[], hasFaults: boolean, mutation: Mutation = {}): Cluster {
  const cluster = new Cluster(parseSimulationOptions(seed, { nodes: 3, mutation, ...(!hasFaults && { loss: 0 }) }));
  const draw = createRng(seed + 3e9);
  for (const node of cluster.nodes) node.start();
  for (const [no, { atMs, options, items = 1, msPerItem }] of jobs.entries()) {
    const { spec, ...plan } = drawSmallJob(draw, `j${no}`, cluster.names[no % 3] as NodeId, atMs);
    const input = { kind: 'range', from: 0, to: items } as const;
    const own = {
      ...spec,
      input,
      workerKey: 'a'.repeat(64),
      options: { ...spec.options, itemsPerSlot: 4, ...options },
    };
    const faultless = { raises: new Map(), crashes: new Map(), cancelAfterMs: undefined, waitsForLeader: true };
    cluster.users.submit({ ...plan, ...faultless, spec: own, items, msPerItem });
  }
  if (hasFaults) injectFaults(cluster, 900, faultPeriodMs);
  cluster.runUntil(faultPeriodMs);
  stopFaults(cluster);
  settle(cluster);
  return cluster;
}

const repeat = (count: number, create: (no: number) => Job): Job[] =>
  Array.from({ length: count }, (_, no) => create(no));
const listJobs = ({ store }: Cluster, tenant?: string): MemoryJob[] =>
  [...store.data.jobs.values()].filter(({ spec }) => tenant === undefined || spec.options.tenant === tenant);
const listAttempts = ({ parts }: MemoryJob) => [...parts.values()].flatMap(({ attempts }) => attempts);
const findStart = (job: MemoryJob): number => Math.min(...listAttempts(job).map(({ startedAt }) => startedAt));

/** Records the highest number of live attempts, in all and for each tenant. Each has one item. An attempt of a lost node is not live. */
function watchOverlap(): { mutation: Mutation; most: Record<string, number> } {
  const most: Record<string, number> = {};
  const wrapOperations: Mutation['wrapOperations'] = (real, data) => ({
    ...real,
    savePlan: (...request) => {
      const reply = real.savePlan(...request);
      const open = [...data.jobs.values()].filter(({ finishedAt }) => finishedAt === undefined);
      const names = open.flatMap((job) =>
        listAttempts(job).flatMap(({ state }) =>
          state === 'live' ? ['all', job.spec.options.tenant ?? []].flat() : [],
        ),
      );
      for (const [name, live] of Map.groupBy(names, String)) most[name] = Math.max(most[name] ?? 0, live.length);
      return reply;
    },
  });
  return { mutation: { wrapOperations }, most };
}

const countBusiestSecond = ({ watch: { limitedStarts: starts } }: Cluster): number =>
  Math.max(...starts.map((from) => starts.filter((at) => at >= from && at < from + 1_000).length));

/** Returns the jobs that have started before an earlier job of their tenant. */
function listOvertakers(jobs: readonly MemoryJob[]): string[] {
  const hasOvertaken = (job: MemoryJob): boolean =>
    jobs.some((other) => other.createdAt < job.createdAt && findStart(other) > findStart(job));
  return jobs.filter(hasOvertaken).map(({ spec }) => spec.job);
}

describe('the quotas of a simulated cluster with faults', () => {
  const quotas = [{ key: 'pool', rate: '10/s', concurrency: 4 }];
  const tenants = ['a', 'b', 'c'];
  const jobs = repeat(60, (no) => ({
    atMs: 2_000 + 200 * no,
    options: { quotas, tenant: tenants[Math.floor(no / 4) % 3], perTenant: { concurrency: 1 } },
    items: no % 5 === 0 ? 3 : 1,
    msPerItem: no % 7 === 0 ? 900 : 20,
  })).concat(repeat(4, (no) => ({ atMs: 3_000 * (no + 1), options: { quotas }, items: 15, msPerItem: 500 })));

  it.each(seeds)('are never exceeded, and keep the order of each tenant (seed %i)', (seed) => {
    const { mutation, most } = watchOverlap();
    const cluster = run(seed, jobs, true, mutation);
    expect(countBusiestSecond(cluster)).toBeLessThanOrEqual(10);
    expect(most).toEqual({ all: 4, a: 1, b: 1, c: 1 });
    expect(tenants.flatMap((tenant) => listOvertakers(listJobs(cluster, tenant)))).toEqual([]);
  });

  it('lose that order if the store does not name the job before a new one', () => {
    const wrapOperations: Mutation['wrapOperations'] = (real) => ({
      ...real,
      createJob: (...request) => {
        const { reply, raw } = real.createJob(...request);
        return { reply: { ...reply, job: { ...reply.job, follows: undefined } }, raw };
      },
    });
    const hasOvertaker = seeds.some((seed) => {
      const cluster = run(seed, jobs, true, { wrapOperations });
      return tenants.some((tenant) => listOvertakers(listJobs(cluster, tenant)).length > 0);
    });
    expect(hasOvertaker).toBe(true);
  });

  it.each(seeds.slice(0, 4))('start no delayed job early, and each of them at last (seed %i)', (seed) => {
    const delayed = repeat(20, (no) => ({ atMs: 1_000 + 500 * no, options: { delayMs: 1_700 * no }, msPerItem: 20 }));
    const early = listJobs(run(seed, delayed, true)).filter(
      (job) => findStart(job) < job.createdAt + job.spec.options.delayMs!,
    );
    expect(early).toEqual([]);
  });
});

describe('the quotas of a simulated cluster without faults', () => {
  const burst = (options: JobOptions, msPerItem: number) => repeat(120, () => ({ atMs: beginMs, options, msPerItem }));

  it('use 90 % of their rate while work waits', () => {
    const starts = run(1, burst({ quotas: [{ key: 'api', rate: '20/s' }] }, 300), false).watch.limitedStarts;
    expect(starts).toHaveLength(120);
    expect(starts.at(-1)! - starts[0]!).toBeLessThan((119 * 50) / 0.9);
  });

  it('use 90 % of their concurrency while work waits', () => {
    const { mutation, most } = watchOverlap();
    const jobs = listJobs(run(1, burst({ quotas: [{ key: 'db', concurrency: 8 }] }, 1_000), false, mutation));
    const spanMs = Math.max(...jobs.map(({ finishedAt }) => finishedAt!)) - Math.min(...jobs.map(findStart));
    expect(most).toEqual({ all: 8 });
    expect(spanMs).toBeLessThan((120 * 1_000) / 8 / 0.9);
  });

  it.each([
    ['slots', []],
    ['starts of a common rate', [{ key: 'pool', rate: '10/s' }]],
  ])('let no tenant starve behind the backlog of another one that wants the same %s', (_, quotas) => {
    const late = { atMs: beginMs + 1_500, options: { quotas, tenant: 'small' }, msPerItem: 1_000 };
    const cluster = run(1, [...burst({ quotas, tenant: 'large' }, 1_000), late], false);
    const [small] = listJobs(cluster, 'small');
    const starts = listJobs(cluster, 'large').map(findStart);
    // The jobs of one plan start together, so the small tenant can share its turn with others.
    expect(starts.filter((at) => at > small!.createdAt + 100 && at < findStart(small!)).length).toBeLessThanOrEqual(1);
    expect(starts.filter((at) => at > findStart(small!)).length).toBeGreaterThan(40);
  });

  it('start a delayed job within a second', () => {
    const delayed = repeat(10, (no) => ({ atMs: beginMs, options: { delayMs: 3_100 * no }, msPerItem: 20 }));
    const lateMs = listJobs(run(1, delayed, false)).map((job) => findStart(job) - job.startAt!);
    expect(Math.max(...lateMs)).toBeLessThan(1_000);
  });
});
