import { startLimitMs } from '@das/kernel';
import { FakeClock } from '@das/testing';
import { ReadyProbe } from './ready-probe.js';

it('limits only the time of a start in which it makes no progress', () => {
  const onLate = jest.fn();
  const clock = new FakeClock();
  const probe = new ReadyProbe(clock, onLate);
  for (const step of [1, 2, 3]) {
    clock.advance(startLimitMs - 1);
    probe.recordProgress(`step ${step}`);
  }
  expect(onLate).not.toHaveBeenCalled();
  clock.advance(startLimitMs);
  expect(onLate.mock.calls).toEqual([['not ready after 600 s: step 3']]);
});
