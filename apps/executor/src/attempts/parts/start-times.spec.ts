import { parseJobId } from '@das/kernel';
import { StoppedError } from '@das/store-client';
import { FakeClock, flushPromises } from '@das/testing';
import { StartPermits, StartTimes } from './start-times.js';

/** The clock of the store is an hour ahead. Each reply takes the next of `delaysMs`. */
function setup(...delaysMs: number[]) {
  const clock = new FakeClock();
  const requests: Array<{ count: number; leadMs: number }> = [];
  const askUntilReply = async (_: unknown, request: (typeof requests)[number]) => {
    const now = clock.now() + 3_600_000;
    requests.push(request);
    clock.advance(delaysMs.shift() ?? 0);
    return { body: { firstAt: now + request.leadMs, gapMs: 100, now } };
  };
  const stop = new AbortController();
  const permits = new StartPermits(new StartTimes({ askUntilReply } as never, clock), parseJobId('j'), stop.signal);
  const waitLeftMs = async (): Promise<number> => (await permits.wait()).untilMs - clock.now();
  return { clock, requests, stop, waitLeftMs };
}

it('reserves simultaneous requests together, and gives each permit at its time', async () => {
  const { clock, requests, stop, waitLeftMs } = setup();
  const given: unknown[] = [];
  for (let i = 0; i < 3; i += 1)
    void waitLeftMs()
      .catch((error: unknown) => error)
      .then((outcome) => given.push(outcome));
  await flushPromises();
  await flushPromises();
  await clock.advanceAsync(99);
  expect(given).toEqual([50]);
  await clock.advanceAsync(1);
  await flushPromises();
  stop.abort();
  await flushPromises();
  expect({ given, requests }).toMatchObject({ given: [50, 50, expect.any(StoppedError)], requests: [{ count: 3 }] });
});

it('lets a permit expire if its reply is late, and then requests a time that it can meet', async () => {
  const { waitLeftMs } = setup(0, 300, 300);
  expect(await waitLeftMs()).toBe(50);
  expect(await waitLeftMs()).toBe(-250);
  expect(await waitLeftMs()).toBe(25);
});

it('gives up a distant start time when the rate of the job has changed', async () => {
  const clock = new FakeClock();
  let reply = { firstAt: clock.now() + 3_600_000, gapMs: 0, rateRevision: 0 };
  const askUntilReply = async () => ({ body: { ...reply, now: clock.now() } });
  const times = new StartTimes({ askUntilReply } as never, clock);
  const permit = jest.fn();
  void new StartPermits(times, parseJobId('j'), new AbortController().signal).wait().then(permit);
  const countPermitsLater = async (): Promise<number> => {
    await flushPromises();
    await clock.advanceAsync(2_000);
    await flushPromises();
    return permit.mock.calls.length;
  };
  expect(await countPermitsLater()).toBe(0);
  reply = { firstAt: clock.now(), gapMs: 0, rateRevision: 1 };
  expect(await countPermitsLater()).toBe(1);
});
