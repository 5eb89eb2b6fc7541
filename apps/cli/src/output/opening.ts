import type { Cancel, Clock } from '@das/kernel';

/** A job that succeeds within this time needs neither an announcement nor progress (ms). */
const shortJobMs = 2_000;

/** Delays the first lines about a job, so that a short job prints only its results and its outcome. */
export class Opening {
  /** Undefined after the lines were shown. */
  #waiting: Map<string, () => void> | undefined = new Map();
  readonly #cancel: Cancel;

  constructor(clock: Clock) {
    this.#cancel = clock.callAfter(shortJobMs, () => this.show());
  }

  get isShown(): boolean {
    return this.#waiting === undefined;
  }

  /** Prints now, or when the job has turned out to be long. Of the calls that wait, only the last one of each `kind` prints. */
  add(kind: string, print: () => void): void {
    if (this.#waiting === undefined) print();
    else this.#waiting.set(kind, print);
  }

  /** Prints the waiting lines, or only one kind of them. */
  show(only?: string): void {
    const waiting = this.#waiting ?? [];
    this.#waiting = undefined;
    for (const [kind, print] of waiting) if (kind === (only ?? kind)) print();
  }

  /** Stops the timer. */
  close(): void {
    this.#cancel();
  }
}
