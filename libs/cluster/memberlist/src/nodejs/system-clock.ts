import { performance } from 'node:perf_hooks';
import type { Cancel, Clock } from '../ports/clock.js';

/** Maximum delay of setTimeout (ms). A longer delay uses several timers, one after the other. */
const delayMaxMs = 0x7fff_ffff;
/**
 * Maximum number of times that `drain` lets Node.js read datagrams. Node.js reads up to 32 datagrams each time, so this number is enough to
 * empty a receive buffer of 2 MiB.
 */
const drainRoundsMax = 512;

/** The monotonic clock of the process, counted from 1970. */
export class SystemClock implements Clock {
  /** `arrivals` returns the number of datagrams received so far. `drain` ends when this number no longer increases. */
  constructor(private readonly arrivals: () => number) {}

  now(): number {
    return performance.timeOrigin + performance.now();
  }

  callAt(time: number, fire: () => void): Cancel {
    let timer: NodeJS.Timeout;
    const wait = (): void => {
      const left = time - this.now();
      // Round the delay up. A timer that fires too early would have to be set again.
      timer = setTimeout(left > delayMaxMs ? wait : fire, Math.min(Math.max(0, Math.ceil(left)), delayMaxMs));
    };
    wait();
    return () => clearTimeout(timer);
  }

  drain(done: () => void): void {
    let seen = -1;
    let rounds = 0;
    const poll = (): void => {
      const arrived = this.arrivals();
      if (arrived === seen || rounds++ >= drainRoundsMax) return done();
      seen = arrived;
      // Wait until Node.js has read all received data from the kernel, which it does in the poll phase. Immediates run after this phase.
      // The first one may follow a poll phase that had already started, so wait for a second one.
      setImmediate(() => setImmediate(poll));
    };
    poll();
  }
}
