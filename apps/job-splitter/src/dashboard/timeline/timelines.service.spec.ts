import { formatPartId, jobEnded, readTimeline, spansSchema } from '@das/contracts';
import { parseJobId, parseNodeId } from '@das/kernel';
import { flushPromises } from '@das/testing';
import { TimelinesService } from './timelines.service.js';

const emptySpans = { lane: [], start: [], ms: [], item: [], items: [], out: [], kind: [], attempt: [], phases: [] };

type Handler = (message: object) => void;

let known: object[] = [];
const heartbeats = { readOrOmit: async () => ({ nodes: known, omitted: 0 }) } as never;
const subscribe = async () => undefined;
const createClock = (monotonic: () => number) => ({ monotonic, callAfter: () => undefined }) as never;

describe('Timelines', () => {
  it('share a result, but read the timeline again when the job has ended', async () => {
    const handlers = new Map<unknown, Handler>();
    let reads = 0;
    const timeline = { startedAt: 1, now: 10, endedAt: 10, use: [], away: [], slots: [], spans: { out: [] } };
    const bus = {
      subscribe: async (event: unknown, handler: Handler) => {
        handlers.set(event, handler);
        return () => undefined;
      },
      request: async (operation: unknown) => {
        if (operation === readTimeline) reads += 1;
        return { body: operation === readTimeline ? timeline : { changes: [] } };
      },
    };
    const store = { resolve: async (id: string) => parseJobId(id) };
    const timelines = new TimelinesService(
      createClock(() => 0),
      bus as never,
      store as never,
      heartbeats,
    );
    await timelines.read('j-1');
    await timelines.read('j-1');
    expect(reads).toBe(1);
    handlers.get(jobEnded)?.({ job: 'j-2' });
    await timelines.read('j-1');
    expect(reads).toBe(1);
    handlers.get(jobEnded)?.({ job: 'j-1' });
    await timelines.read('j-1');
    expect(reads).toBe(2);
  });

  it('start no second read while one is running, and repeat a failed read after a minute at the latest', async () => {
    let now = 0;
    let reads = 0;
    let fail: (error: Error) => void = () => undefined;
    const request = (operation: unknown, _: object, { tryMs = 0 }: { tryMs?: number }) => {
      if (operation !== readTimeline) return Promise.resolve({ body: { changes: [] } });
      reads += 1;
      // The bus sends the request to another node after this time, and that node would read the same parts again.
      expect(tryMs).toBeGreaterThanOrEqual(10_000);
      return new Promise((_, reject) => (fail = reject));
    };
    const store = { resolve: async (id: string) => parseJobId(id) };
    const timelines = new TimelinesService(
      createClock(() => now),
      { request, subscribe } as never,
      store as never,
      heartbeats,
    );
    const results = [timelines.read('j-1')];
    await flushPromises();
    now = 20_000;
    results.push(timelines.read('j-1'));
    await flushPromises();
    fail(new Error('too slow'));
    for (const result of results) await expect(result).rejects.toThrow('too slow');
    now = 59_000;
    await expect(timelines.read('j-1')).rejects.toThrow('too slow');
    expect(reads).toBe(1);
    now = 60_000;
    void timelines.read('j-1').catch(() => undefined);
    await flushPromises();
    expect(reads).toBe(2);
  });

  it('are created once for all pages, without a request for the changes in the cluster', async () => {
    const timeline = { startedAt: 1, now: 10, slots: [], spans: emptySpans, counts: {} };
    const asked: unknown[] = [];
    const request = async (operation: unknown) => {
      asked.push(operation);
      return { body: timeline };
    };
    const timelines = new TimelinesService(
      createClock(() => 0),
      { request, subscribe } as never,
      {} as never,
      heartbeats,
    );
    const one = await timelines.readAttempts(parseJobId('j-1'));
    const other = await timelines.readAttempts(parseJobId('j-1'));
    expect(one).toBe(other);
    expect(asked).toEqual([readTimeline]);
  });

  describe('for live events', () => {
    let now = 0;
    let body: object;
    let asked: { readonly recentMs?: number }[] = [];
    const request = async (_: unknown, which: { readonly recentMs?: number }) => {
      asked.push(which);
      return { body: { ...body, now: 50_000 + Math.floor(now) } };
    };
    const create = () =>
      new TimelinesService(
        createClock(() => now),
        { request, subscribe } as never,
        {} as never,
        heartbeats,
      );
    const job = parseJobId('j-1');
    beforeEach(() => {
      now = 0;
      asked = [];
      known = [];
      body = { startedAt: 1, slots: [], spans: emptySpans, counts: {} };
    });

    it('read only the attempts that ended since the previous read, and those that a cached timeline lacks', async () => {
      const timelines = create();
      const first = await timelines.readRecent(job);
      expect(await timelines.readRecent(job)).toBe(first);
      now = 3_000;
      const second = await timelines.readRecent(job);
      expect(asked.map(({ recentMs }) => recentMs)).toEqual([6_000, 9_000]);
      expect(second?.since).toBeLessThan(first!.event.now);
    });

    it('have whole milliseconds, as the API requires, although the clock returns fractions', async () => {
      const timelines = create();
      const attempt = { job, generation: 1, part: formatPartId('map', 0, 2, 0), attempt: 1, items: 0, runningMs: 5 };
      const running = { ...attempt, phase: 'running', slot: 0 };
      known = [{ node: parseNodeId('node-1'), attempts: [running], ageMs: 600.6 }];
      await timelines.readAttempts(job);
      now = 600.6;
      expect(spansSchema.parse((await timelines.readAttempts(job)).spans).out).toEqual(['running']);
    });

    it('discard the cached timeline of a job that has ended, even if the announcement was lost', async () => {
      const timelines = create();
      await timelines.readAttempts(job);
      body = { ...body, endedAt: 50_000 };
      await timelines.readRecent(job);
      expect((await timelines.readAttempts(job)).endedAt).toBe(50_000);
    });

    it('are not read again if they have too many attempts', async () => {
      const timelines = create();
      body = { ...body, bins: {} };
      await timelines.readAttempts(job);
      expect(await timelines.readRecent(job)).toBeUndefined();
      expect(asked).toHaveLength(1);
    });
  });
});
