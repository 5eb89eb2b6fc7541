/** Monotonic clock of one machine. It has a random start value, and can run slightly too fast or too slow. */
export class SimClock {
  constructor(
    readonly rate: number,
    readonly offset: number,
  ) {}

  toMono(trueMs: number): number {
    return this.offset + trueMs * this.rate;
  }
  /** Returns the simulation time at which this clock shows `mono`. */
  toTrueTime(mono: number): number {
    return (mono - this.offset) / this.rate;
  }
  /** Converts a duration of this clock to simulation time. */
  toTrueDuration(ownMs: number): number {
    return ownMs / this.rate;
  }
}
