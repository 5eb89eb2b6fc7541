import { type ErrorCode, Fault } from '@das/contracts';
import { FakeClock, flushPromises } from '@das/testing';
import { StoppedError, isTransient, retry } from './retry.js';

const away = new Fault('STORE_UNAVAILABLE', 'the database is unavailable');

describe('retry', () => {
  it('repeats a request with growing pauses, and throws the last fault exactly when its time expires', async () => {
    const clock = new FakeClock();
    const startedAt: number[] = [];
    const request = () => (startedAt.push(clock.monotonic()), Promise.reject(away));
    const ended = retry(clock, { forMs: 3_000 }, request).catch((error: unknown) => error);
    await clock.advanceAsync(3_000);
    expect(await ended).toBe(away);
    expect(startedAt).toEqual([0, 50, 150, 350, 750, 1_550, 2_550, 3_000]);
    expect(clock.pending).toBe(0);
  });

  it('stops as soon as its signal is aborted', async () => {
    const clock = new FakeClock();
    const stop = new AbortController();
    const ended = retry(clock, { signal: stop.signal }, () => Promise.reject(away)).catch((error: unknown) => error);
    await flushPromises();
    stop.abort();
    expect(await ended).toBeInstanceOf(StoppedError);
    expect(clock.pending).toBe(0);
  });

  it.each<[ErrorCode, boolean]>([
    ['STORE_UNAVAILABLE', true],
    ['BUS_UNAVAILABLE', true],
    ['SERVICE_UNAVAILABLE', true],
    ['REQUEST_TIMEOUT', true],
    ['REQUEST_INVALID', false],
    ['INTERNAL', false],
    ['IDEMPOTENCY_KEY_IN_USE', false],
  ])('treats %s as transient: %s', async (code, transient) => {
    const fault = new Fault(code, 'text');
    expect(isTransient(fault)).toBe(transient);
    let requests = 0;
    const request = () => ((requests += 1), requests === 1 ? Promise.reject(fault) : Promise.resolve('reply'));
    const clock = new FakeClock();
    const ended = retry(clock, { forMs: 1_000 }, request).catch((error: unknown) => error);
    await clock.advanceAsync(1_000);
    expect(await ended).toBe(transient ? 'reply' : fault);
  });
});
