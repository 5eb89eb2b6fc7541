import { limits } from '@das/contracts';
import { deleteOldest } from '@das/kernel';

/** Number of events in the last minutes, such as ends of attempts, and how many of them were failures. */
export interface EndCounts {
  readonly all: number;
  readonly failed: number;
}

/** Maximum number of names for which events are counted. If there are more, the name that was added first is removed. */
const namesMax = limits.nodesMax;

/**
 * Counts how often something ended in the last `windowMs`, for example the attempts of each node. Each name has its own counters, one for
 * every `stepMs`. `now` is always monotonic time (ms).
 */
export class RecentEnds<Name> {
  readonly #steps = new Map<Name, { readonly no: number; all: number; failed: number }[]>();

  constructor(
    private readonly windowMs: number,
    private readonly stepMs = 10_000,
  ) {}

  add(name: Name, hasFailed: boolean, now: number): void {
    const no = Math.floor(now / this.stepMs);
    const steps = this.#read(name, now);
    const last = steps.at(-1);
    const step = last?.no === no ? last : { no, all: 0, failed: 0 };
    if (step !== last) steps.push(step);
    step.all += 1;
    if (hasFailed) step.failed += 1;
    this.#steps.set(name, steps);
    deleteOldest(this.#steps, namesMax);
  }

  count(name: Name, now: number): EndCounts {
    const steps = this.#read(name, now);
    const sum = (key: 'all' | 'failed'): number => steps.reduce((total, step) => total + step[key], 0);
    return { all: sum('all'), failed: sum('failed') };
  }

  #read(name: Name, now: number) {
    const first = Math.floor((now - this.windowMs) / this.stepMs);
    return (this.#steps.get(name) ?? []).filter(({ no }) => no > first);
  }
}
