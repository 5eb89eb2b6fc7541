import type { JobEvent, JobView } from '@das/contracts';
import { FakeClock } from '@das/testing';
import { ProgressReader, toStatus } from './job-progress.js';

const paused = { code: 'paused', text: 'It is paused.' } as const;

const createView = (committed: number, more: Partial<JobView> = {}): JobView =>
  ({ state: 'running', items: { total: 10, committed, failed: 0, final: true }, ...more }) as JobView;

/** Returns a reader of a job whose state the test sets. */
function startReader(first: JobView) {
  const clock = new FakeClock();
  const job = { view: first, emit: (_: JobEvent): void => undefined, end: (_: JobView): void => undefined };
  const source = {
    read: () => Promise.resolve(job.view),
    follow: (emit: typeof job.emit) => new Promise<JobView>((end) => Object.assign(job, { emit, end })),
  };
  const reader = new ProgressReader(source, clock, new AbortController().signal).read();
  const report = (committed: number, more = {}): void =>
    job.emit({ event: 'progress', committed, failed: 0, items: 10, ...more } as JobEvent);
  return { clock, job, report, next: async () => (await reader.next()).value };
}

const settle = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

describe('the progress of a job', () => {
  it('names the option of this client for a timeout, instead of the flag', async () => {
    const limit = { option: 'timeoutMs', excess: 'no progress for 1 s' };
    const failure = { code: 'ITEM_TIMEOUT', message: `${limit.excess}; raise --set progress-timeout`, limit };
    const view = createView(0, { state: 'failed', failure });
    expect(toStatus(view).failure).toMatchObject({ message: limit.excess, hint: 'raise the option timeoutMs' });
    expect(await startReader(view).next()).toMatchObject({ reason: limit.excess });
  });

  it('begins at the current state, and ignores the past events', async () => {
    const { report, next } = startReader(createView(5));
    expect(await next()).toEqual({ state: 'running', done: 5, failed: 0, total: 10 });
    const second = next();
    for (const [committed, waiting] of [[1], [5, paused], [5]] as const) {
      await settle();
      report(committed, { waiting });
    }
    await settle();
    report(7, { etaMs: 30 });
    expect(await second).toEqual({ state: 'running', done: 7, failed: 0, total: 10, etaMs: 30 });
  });

  it('shows a pause and its end, and ends with the failure', async () => {
    const { job, report, next } = startReader(createView(5));
    await next();
    const second = next();
    await settle();
    job.view = createView(5, { waiting: paused });
    report(5, { waiting: paused });
    expect(await second).toMatchObject({ state: 'paused', reason: 'It is paused.' });
    job.view = createView(6);
    report(6);
    expect(await next()).toEqual({ state: 'running', done: 6, failed: 0, total: 10 });
    job.end(createView(9, { state: 'failed', failure: { code: 'ITEM_RAISED', message: 'no email' } }));
    expect(await next()).toMatchObject({ state: 'failed', done: 9, reason: 'no email' });
    expect(await next()).toBeUndefined();
  });

  it('repeats itself while nothing happens', async () => {
    const { clock, next } = startReader(createView(5));
    const first = await next();
    const second = next();
    await settle();
    clock.advance(15_000);
    expect(await second).toEqual(first);
  });

  it('has one value for an ended job', async () => {
    const { next } = startReader(createView(10, { state: 'succeeded' }));
    expect(await next()).toMatchObject({ state: 'succeeded' });
    expect(await next()).toBeUndefined();
  });
});
