import { getEventListeners } from 'node:events';
import { FakeClock, flushPromises } from '@das/testing';
import { sleep, unlessAborted, waitUntil } from './waiting.js';

describe('waitUntil', () => {
  it('looks often at first, rarely in a long wait, and last at its limit', async () => {
    const clock = new FakeClock();
    const began = clock.monotonic();
    const times: number[] = [];
    const waiting = waitUntil(async () => void times.push(clock.monotonic() - began), { clock, withinMs: 60_000 });
    for (await flushPromises(); clock.pending > 0; await flushPromises()) clock.advance(50);
    await waiting;
    expect(times.slice(0, 3)).toEqual([0, 50, 100]);
    expect(times.length).toBeLessThan(120);
    expect(times.at(-1)).toBe(60_000);
  });
});

describe('sleep', () => {
  it('resolves after the time and removes its listener from the signal', async () => {
    const clock = new FakeClock();
    const { signal } = new AbortController();
    let hasResolved = false;
    const pause = sleep(clock, 100, signal).then(() => (hasResolved = true));
    clock.advance(99);
    await flushPromises();
    expect(hasResolved).toBe(false);
    clock.advance(1);
    await pause;
    expect(clock.pending).toBe(0);
    expect(getEventListeners(signal, 'abort')).toEqual([]);
  });

  it('resolves when the signal is aborted, even if it was aborted before the call', async () => {
    const clock = new FakeClock();
    const controller = new AbortController();
    const pause = sleep(clock, 100, controller.signal);
    controller.abort();
    await pause;
    await sleep(clock, 100, controller.signal);
    expect(clock.pending).toBe(0);
  });
});

const fault = (): Error => new Error('interrupted');

describe('unlessAborted', () => {
  it('settles like the work and removes its listener from the signal', async () => {
    const { signal } = new AbortController();
    expect(await unlessAborted(signal, Promise.resolve(7), fault)).toBe(7);
    await expect(unlessAborted(signal, Promise.reject(new Error('no')), fault)).rejects.toThrow('no');
    expect(getEventListeners(signal, 'abort')).toEqual([]);
  });

  it('rejects with the fault if the signal is aborted before or during the work', async () => {
    const controller = new AbortController();
    const during = unlessAborted(controller.signal, new Promise(() => undefined), fault);
    controller.abort();
    await expect(during).rejects.toThrow('interrupted');
    await expect(unlessAborted(controller.signal, Promise.reject(new Error('no')), fault)).rejects.toThrow(
      'interrupted',
    );
  });
});
