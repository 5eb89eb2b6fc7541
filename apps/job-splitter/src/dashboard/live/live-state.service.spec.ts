import { clusterActivity, jobEnded, listJobRows, summarizeJobs } from '@das/contracts';
import { parseJobId } from '@das/kernel';
import { MemoryEventLog } from '@das/messaging/testing';
import { LiveStateService } from './live-state.service.js';

const createState = (bus: object, monotonic: () => number, events = {}, nodes: object[] = []): LiveStateService =>
  new LiveStateService(
    { monotonic, callAfter: () => undefined } as never,
    { subscribe: async () => undefined, ...bus } as never,
    events as never,
    { readNodes: async () => ({ nodes }) } as never,
    { findForRow: () => ({}) } as never,
  );

it('the state of the web page contains a job that has just ended, without reading the ended jobs every second', async () => {
  let now = 0;
  let reads = 0;
  let endJob = (): unknown => undefined;
  const openJobs: object[] = [];
  const endedJobs: object[] = [];
  const replies = new Map<unknown, object>([
    [summarizeJobs, { open: 0, succeeded: 0, failed: 0, cancelled: 0, hours: [] }],
    [clusterActivity, { changes: [], alerts: [] }],
    [listJobRows, { rows: openJobs, now: 0 }],
  ]);
  const bus = {
    subscribe: async (event: unknown, listener: (body: object) => unknown) =>
      event === jobEnded && (endJob = () => listener({})),
    request: async (operation: unknown, { lastEnded = false }: { lastEnded?: boolean }) => {
      if (lastEnded) reads += 1;
      return { body: lastEnded ? { rows: endedJobs } : replies.get(operation) };
    },
  };
  const state = createState(bus, () => now);
  for (; now < 5_000; now += 1_000) await state.getLiveJobs();
  expect(reads).toBe(1);
  endJob();
  for (; now < 10_000; now += 1_000) await state.getLiveJobs();
  expect(reads).toBe(2);
  // The announcement of the next end is late.
  openJobs.push({ job: parseJobId('j-1'), state: 'running' });
  await state.getLiveJobs();
  openJobs.pop();
  now += 1_000;
  await state.getLiveJobs();
  expect(reads).toBe(3);
  // The next job ends between the reads of the two lists.
  openJobs.push({ job: parseJobId('j-2'), state: 'running' });
  endedJobs.push({ job: parseJobId('j-2'), state: 'succeeded' });
  endJob();
  now += 1_000;
  expect((await state.getLiveJobs()).rows.map((row) => row.state)).toEqual(['succeeded']);
});

it('the time left is that of the newest progress event, which the command line shows', async () => {
  let now = 0;
  const progress = { job: parseJobId('j-1'), sealed: true, items: 900, committed: 100, failed: 0 };
  const rows = [{ ...progress, name: 'score', state: 'running', createdAt: 0 }];
  const events = new MemoryEventLog();
  const nodes = [{ state: 'alive', jobSlots: { [progress.job]: 2 } }];
  const state = createState({ request: async () => ({ body: { rows, now: 7_000 } }) }, () => now, events, nodes);
  const readLeftMs = async () => {
    now += 1_000;
    return (await state.listRows({ groups: [], limit: 1 })).rows[0]?.leftMs;
  };
  expect(await readLeftMs()).toBeUndefined();
  // The leader withdraws its estimate while an item takes unusually long.
  for (const etaMs of [15_000, undefined, 9_000]) {
    await events.append({ event: 'progress', ...progress, at: now, running: 2, etaMs });
    expect(await readLeftMs()).toBe(etaMs);
  }
  jest.spyOn(events, 'findNewest').mockRejectedValue(new Error('the store is unavailable'));
  expect(await readLeftMs()).toBeUndefined();
});

it('a lost node is in the list of changes, even if many jobs have changed since', async () => {
  const lost = { at: 1, kind: 'bad', what: 'node-2 does not respond', more: '' };
  const rows = Array.from({ length: 60 }, (_, i) => ({
    job: parseJobId(`j-${i}`),
    name: 'short',
    state: 'running',
    createdAt: 9,
  }));
  const replies = new Map<unknown, object>([
    [summarizeJobs, { open: 0, hours: [] }],
    [clusterActivity, { changes: [lost], alerts: [] }],
  ]);
  const request = async (operation: unknown, { lastEnded = false }: { lastEnded?: boolean }) => ({
    body: replies.get(operation) ?? { rows: lastEnded ? [] : rows, now: 0 },
  });
  const changes = await createState({ request }, () => 0).getChanges();
  expect(changes.length).toBe(51);
  expect(changes[0]).toEqual(lost);
});
