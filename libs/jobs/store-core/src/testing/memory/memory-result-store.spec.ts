import { type Clock, toDurationMs, toEpochMs } from '@das/kernel';
import { resultStoreContract } from '../contract/result-store.contract.js';
import { MemoryResultStore } from './memory-result-store.js';

/** The clock advances by one millisecond with every read, so that jobs have different creation times. */
function steppingClock(): Clock & { pass(ms: number): void } {
  let now = 1_700_000_000_000;
  const cancel = () => () => undefined;
  const pass = (ms: number) => {
    now += ms;
  };
  return {
    now: () => toEpochMs(now++),
    monotonic: () => toDurationMs(now++),
    callAfter: cancel,
    callEvery: cancel,
    pass,
  };
}

resultStoreContract('memory', async () => {
  const clock = steppingClock();
  const store = new MemoryResultStore(clock);
  const locks = {
    pass: async (ms: number) => clock.pass(ms),
    forget: async () => {
      clock.pass(1);
      store.forgetLocks(0);
    },
  };
  return { store, other: store.copy(), locks, close: () => store.close() };
});
