import {
  coordinator,
  executorHeartbeat,
  listMembers,
  loadJobs,
  loadParts,
  memberDead,
  savePlan,
  type JobRecord,
  type Member,
  type RequestOf,
} from '@das/contracts';
import { parseJobId, parseNodeId } from '@das/kernel';
import { TypedServiceBus } from '@das/messaging';
import { MemoryEventLog, MemoryHub } from '@das/messaging/testing';
import { FakeClock } from '@das/testing';
import { MetricsService } from '../shared/metrics.service.js';
import { LeaderSettings } from './leader.config.js';
import { LeaderService } from './leader.service.js';

type Acts = RequestOf<typeof savePlan>;
const own = parseNodeId('node-1');
const old = parseNodeId('node-2');
const job = parseJobId('j-1');
const said = { incarnation: 1, address: '127.0.0.1:2', sinceMs: 5, services: [], labels: {}, version: '0.1.0' };
const record: JobRecord = {
  spec: {
    job,
    name: 'j',
    language: 'python',
    filename: 'job.py',
    code: '2d711642b726b04401627ca9fbac32f5c8530fb1903cc4db02258717921a4881',
    functions: { split: false, map: true, combine: false, reduce: false, gather: false, main: false },
    input: { kind: 'range', from: 0, to: 16 },
    params: {},
    options: { timeoutMs: 10_000, retries: 2, tolerate: 0, priority: 100, buckets: 4 },
    contact: own,
  },
  state: 'running',
  generation: 1,
  sealed: true,
  items: 16,
  cut: 16,
  createdAt: 0,
};
const heartbeat = { node: old, epoch: 'e', slots: 1, draining: false, attempts: [], rssBytes: 0, workers: 0 };
const live = [{ attempt: 1, node: old }];
const part = { part: 'map:0-16', kind: 'map', from: 0, to: 16, tries: 0, state: 'assigned', lastAttempt: 1, live };

describe('a new leader after its predecessor has failed', () => {
  let clock: FakeClock;
  let bus: TypedServiceBus;
  let shell: LeaderService;
  let state: Member['state'];
  let saved: Acts[];
  let metrics: MetricsService;
  /** The fake membership service replies to `listMembers` only after this promise has resolved. */
  let gate: Promise<void>;

  beforeEach(async () => {
    clock = new FakeClock();
    const hub = new MemoryHub(clock);
    let ids = 0;
    const createId = (): string => `id-${(ids += 1)}`;
    const createBus = (service: string) => new TypedServiceBus(hub.connect(), { node: own, service }, clock, createId);
    bus = createBus('stand-ins');
    saved = [];
    state = 'dead';
    gate = Promise.resolve();
    await bus.handle(listMembers, async () => {
      await gate;
      return { members: [{ ...said, node: old, state }] };
    });
    await bus.handle(loadJobs, async () => ({
      jobs: [{ record, counts: { committed: 0, failed: 0, open: 1 } }],
      more: false,
    }));
    await bus.handle(loadParts, async () => ({ parts: [part as never], more: false }));
    await bus.handle(savePlan, async (acts) => {
      saved.push(acts);
      return { outcome: 'saved' as const, term: 2, stale: [] };
    });
    const quiet = (): void => undefined;
    const log = { debug: quiet, info: quiet, warn: quiet, error: quiet };
    const events = new MemoryEventLog();
    metrics = new MetricsService();
    const settings = new LeaderSettings({});
    shell = new LeaderService(own, clock, createBus('job-splitter'), events, log, createId, settings, metrics);
    await shell.onApplicationBootstrap();
  });
  afterEach(async () => {
    shell.onApplicationShutdown();
    await bus.close();
  });

  const elect = async (): Promise<void> => {
    bus.publish(coordinator, { leader: own, term: 2, resigned: false, trustMs: 60_000 });
    await clock.advanceAsync(400);
  };
  const listEndedAttempts = (): unknown[] => saved.flatMap((acts) => acts.ended);

  it('reassigns the parts of the predecessor at once, although it was declared dead before the new scheduler started', async () => {
    bus.publish(memberDead, { reportedBy: own, member: { ...said, node: old, state } });
    await clock.advanceAsync(10);
    await elect();
    expect(listEndedAttempts()).toMatchObject([{ part: 'map:0-16', attempt: 1, reason: 'it does not respond' }]);
    expect((await metrics.format()).match(/^das_leader.*/gm)).toEqual([
      'das_leader_attempts_ended_total{cause="nodeLost"} 1',
      'das_leader_job_reads_total{cause="newState"} 1',
    ]);
  });

  it('ignores a report that the predecessor is dead if its last heartbeat is newer, but not if its heartbeats then end', async () => {
    let open = (): void => undefined;
    gate = new Promise((resolve) => (open = resolve));
    await elect();
    bus.publish(executorHeartbeat, heartbeat);
    await clock.advanceAsync(100);
    open();
    await clock.advanceAsync(400);
    expect(listEndedAttempts()).toEqual([]);
    bus.publish(memberDead, { reportedBy: own, member: { ...said, node: old, state } });
    await clock.advanceAsync(400);
    expect(listEndedAttempts()).toEqual([]);
    await clock.advanceAsync(1_200);
    expect(listEndedAttempts()).toHaveLength(1);
  });

  it('waits for heartbeats of the predecessor until membership reports it as dead', async () => {
    state = 'suspect';
    await elect();
    expect(listEndedAttempts()).toEqual([]);
    bus.publish(executorHeartbeat, heartbeat);
    bus.publish(memberDead, { reportedBy: own, member: { ...said, node: old, state: 'dead' } });
    await clock.advanceAsync(2_000);
    expect(listEndedAttempts()).toHaveLength(1);
  });
});
