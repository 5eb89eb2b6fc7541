import type { JobEvent } from '@das/contracts';
import { parseJobId } from '@das/kernel';
import type { EventLog, LoggedEvent } from '../../ports/event-log.js';

const note = (job: string, message: string): JobEvent => ({ event: 'note', job: parseJobId(job), at: 1, message });
const progress = (job: string, committed: number): JobEvent => ({
  event: 'progress',
  job: parseJobId(job),
  at: 1,
  committed,
  failed: 0,
  items: 10,
  sealed: true,
  running: 1,
});
const getValues = (logged: readonly LoggedEvent[]): unknown[] =>
  logged.map(({ event }) =>
    event.event === 'note' ? event.message : event.event === 'progress' ? event.committed : event.event,
  );

/** Collects the events that {@link EventLog.follow} passes to `listener`. `until(n)` resolves when n events have arrived. */
export function follower() {
  const got: LoggedEvent[] = [];
  let notify: () => void = () => undefined;
  return {
    got,
    listener: (logged: LoggedEvent): void => {
      got.push(logged);
      notify();
    },
    until: async (count: number): Promise<LoggedEvent[]> => {
      while (got.length < count) await new Promise<void>((resolve) => (notify = resolve));
      return got;
    },
  };
}

/**
 * Contract tests for every adapter of {@link EventLog}. `start` is called once per test. The log may still contain the jobs of earlier
 * tests.
 */
export function eventLogContract(name: string, start: () => Promise<EventLog>): void {
  describe(`EventLog contract: ${name}`, () => {
    let log: EventLog;
    let job: string;
    let tests = 0;
    beforeEach(async () => {
      log = await start();
      tests += 1;
      job = `job-${tests}`;
    });
    afterEach(() => log.close());

    it('reads the events of a job in order, and no events of other jobs', async () => {
      await log.append(note(job, 'a'));
      await log.append(note(`${job}-other`, 'x'));
      await log.append(progress(job, 1));
      await log.append(note(job, 'b'));
      const all = await log.read(parseJobId(job), { after: 0, limit: 10 });
      expect(getValues(all)).toEqual(['a', 1, 'b']);
      expect(all.map(({ seq }) => seq)).toEqual(all.map(({ seq }) => seq).sort((a, b) => a - b));
      expect(all[0]?.event).toEqual(note(job, 'a'));
    });

    it('reads the events after a given event, filtered by kind, up to a limit', async () => {
      for (const n of [1, 2, 3]) {
        await log.append(note(job, `n${n}`));
        await log.append(progress(job, n));
      }
      const [, , third] = await log.read(parseJobId(job), { after: 0, limit: 3 });
      expect(getValues(await log.read(parseJobId(job), { after: third?.seq ?? 0, limit: 10 }))).toEqual([2, 'n3', 3]);
      expect(getValues(await log.read(parseJobId(job), { after: 0, limit: 2, kinds: ['note'] }))).toEqual(['n1', 'n2']);
      expect(getValues(await log.read(parseJobId(job), { after: 0, limit: 10, kinds: ['progress', 'log'] }))).toEqual([
        1, 2, 3,
      ]);
    });

    it('finds the newest event of one kind', async () => {
      for (const n of [1, 2]) await log.append(note(job, `n${n}`));
      await log.append(progress(job, 1));
      const [, second, third] = await log.read(parseJobId(job), { after: 0, limit: 10 });
      expect(await log.findNewest(parseJobId(job), 'note')).toBe(second?.seq);
      expect(await log.findNewest(parseJobId(job), 'progress')).toBe(third?.seq);
    });

    it('returns no events of an unknown job', async () => {
      expect(await log.read(parseJobId('unknown'), { after: 0, limit: 10 })).toEqual([]);
      expect(await log.findNewest(parseJobId('unknown'), 'log')).toBe(0);
    });

    it('stores an event once if it is appended twice with the same ID', async () => {
      await log.append(note(job, 'once'), 'id-1');
      await log.append(note(job, 'once'), 'id-1');
      await log.append(note(`${job}-other`, 'other'), 'id-1');
      expect(getValues(await log.read(parseJobId(job), { after: 0, limit: 10 }))).toEqual(['once']);
      expect(getValues(await log.read(parseJobId(`${job}-other`), { after: 0, limit: 10 }))).toEqual(['other']);
    });

    it('delivers the stored events and then new events, in order', async () => {
      for (let n = 0; n < 50; n += 1) await log.append(note(job, `n${n}`));
      const seen = follower();
      const cancel = await log.follow(parseJobId(job), { after: 0 }, seen.listener);
      for (let n = 50; n < 100; n += 1) await log.append(note(job, `n${n}`));
      expect(getValues(await seen.until(100))).toEqual(Array.from({ length: 100 }, (_, n) => `n${n}`));
      cancel();
    });

    it('delivers the events after a given event, filtered by kind, until it is cancelled', async () => {
      await log.append(note(job, 'before'));
      const [first] = await log.read(parseJobId(job), { after: 0, limit: 1 });
      const narrow = follower();
      const all = follower();
      const cancel = await log.follow(
        parseJobId(job),
        { after: first?.seq ?? 0, kinds: ['note', 'log'] },
        narrow.listener,
      );
      const cancelAll = await log.follow(parseJobId(job), { after: first?.seq ?? 0 }, all.listener);
      await log.append(progress(job, 1));
      await log.append(note(job, 'a'));
      expect(getValues(await narrow.until(1))).toEqual(['a']);
      cancel();
      cancel();
      await log.append(note(job, 'b'));
      expect(getValues(await all.until(3))).toEqual([1, 'a', 'b']);
      expect(getValues(narrow.got)).toEqual(['a']);
      cancelAll();
    });
  });
}
