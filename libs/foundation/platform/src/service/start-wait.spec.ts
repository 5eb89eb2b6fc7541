import { FakeClock } from '@das/testing';
import { createStartWait } from './start-wait.js';

/** Returns the number of pauses of a second, at most 100, and the reports. */
async function waitOften(timeoutMs: number, firstTryMs = 0) {
  const clock = new FakeClock();
  const reports: string[] = [];
  const wait = createStartWait(clock, { timeoutMs, pauseMs: 1_000 }, (message) => reports.push(message));
  clock.advance(firstTryMs);
  let pauses = 0;
  for (; pauses < 100; pauses++) {
    const waiting = wait('refused');
    clock.advance(1_000);
    if (!(await waiting)) break;
  }
  return { pauses, reports };
}

it('a start with a limit gives up without a report', async () => {
  expect(await waitOften(3_000)).toEqual({ pauses: 3, reports: [] });
});

it('a slow first try does not use up the time of the others', async () => {
  expect(await waitOften(3_000, 5_000)).toMatchObject({ pauses: 3 });
});

it('a start without a limit never gives up, and repeats its reason every 10 s', async () => {
  expect(await waitOften(0)).toEqual({ pauses: 100, reports: Array(10).fill('refused; trying again') });
});
