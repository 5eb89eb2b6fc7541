/** Time over which the speed of a job is measured (ms). Parts take about one second, so a shorter period would give unstable values. */
const windowMs = 15_000;

interface Sample {
  readonly at: number;
  readonly done: number;
}

/** Measures how many items per second the running jobs complete. `now` is monotonic (ms). */
export class ProgressRates {
  #samples = new Map<string, Sample[]>();

  /** Records the completed items of all running jobs. Forgets all other jobs. */
  record(jobs: readonly { readonly id: string; readonly done: number }[], now: number): void {
    this.#samples = new Map(
      jobs.map(({ id, done }) => {
        // The time before the first result goes to `split` and to starting workers, and says nothing about the speed.
        const recent = (this.#samples.get(id) ?? []).filter((sample) => sample.done > 0 && now - sample.at <= windowMs);
        return [id, [...recent, { at: now, done }]];
      }),
    );
  }

  /** Returns the number of items per second. Returns undefined if the speed was not measured for long enough. */
  getRate(id: string): number | undefined {
    const samples = this.#samples.get(id) ?? [];
    const first = samples[0];
    const last = samples.at(-1);
    if (first === undefined || last === undefined || last.at - first.at < windowMs / 5) return undefined;
    return Math.max(0, (1_000 * (last.done - first.done)) / (last.at - first.at));
  }
}
