import { LinkMeter } from './link-meter.js';

function measure(megabits: number, roundTripMs: number): LinkMeter {
  const meter = new LinkMeter();
  const ms = (8 * 2 ** 20) / megabits / 1_000;
  for (let count = 0; count < 7; count += 1) meter.addReply(100, roundTripMs, 0);
  // The submitter is busy, and one frame was buffered while the node was.
  for (const receivedMs of [ms, 0, ms, ms]) meter.addReply(2 ** 20, 500 + roundTripMs, receivedMs);
  return meter;
}

it.each([
  [10_000, 0.2, { isSlow: false, isFar: false, windowBytes: 8 * 2 ** 20 }],
  [100, 30, { isSlow: true, isFar: true, windowBytes: 875_000 }],
  [5, 30, { isSlow: true, isFar: true, windowBytes: 2 ** 19 }],
])('fits the guesses to %d Mbit/s and %d ms', (megabits, roundTripMs, expected) => {
  const { isSlow, isFar, windowBytes } = measure(megabits, roundTripMs);
  expect({ isSlow, isFar, windowBytes: Math.round(windowBytes) }).toEqual(expected);
});
