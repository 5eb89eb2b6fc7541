import type { AttemptTiming } from '@das/contracts';

/** Phases of an attempt on its node, in the order in which they are reported. */
const phases = ['queued', 'start', 'fetch', 'run'] as const;
export type AttemptPhase = (typeof phases)[number];

/** Measures how long an attempt is in each phase. Phases do not overlap and may repeat. Times are monotonic (ms). */
export class PhaseTimer {
  readonly #spent = { queued: 0, start: 0, fetch: 0, run: 0 };
  #phase: AttemptPhase | undefined;

  constructor(
    private since: number,
    first: AttemptPhase = 'queued',
  ) {
    this.#phase = first;
  }

  get hasEnded(): boolean {
    return this.#phase === undefined;
  }

  /** Ends the current phase and begins the next one. Without `next`, the measurement ends, and later calls change nothing. */
  enter(next: AttemptPhase | undefined, now: number): void {
    if (this.#phase === undefined) return;
    this.#spent[this.#phase] += Math.max(0, now - this.since);
    this.#phase = next;
    this.since = now;
  }

  /** Returns the duration of each phase in whole milliseconds. */
  read(): AttemptTiming['phases'] {
    return phases.map((phase) => Math.round(this.#spent[phase]));
  }
}
