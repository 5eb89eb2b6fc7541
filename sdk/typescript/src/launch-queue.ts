/** Maximum number of jobs that one client submits at once. More would only wait in the node, where they need memory and can time out. */
const launchesMax = 128;

/** Lets the submissions of a burst wait in the client, in their order. There, an abort still prevents the job. */
export class LaunchQueue {
  readonly #waiting = new Set<() => void>();
  #running = 0;

  constructor(private readonly runningMax = launchesMax) {}

  get hasWaiting(): boolean {
    return this.#waiting.size > 0;
  }

  /** @throws the errors of `launch`; the reason of `signal` while the launch waits. */
  async run<T>(launch: () => Promise<T>, signal: AbortSignal): Promise<T> {
    if (this.#running < this.runningMax) this.#running += 1;
    else await this.#wait(signal);
    try {
      return await launch();
    } finally {
      // The next launch takes over the place.
      const [next] = this.#waiting;
      if (next === undefined) this.#running -= 1;
      else next();
    }
  }

  #wait(signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    return new Promise((resolve, reject) => {
      const leave = (): void => {
        this.#waiting.delete(leave);
        signal.removeEventListener('abort', leave);
        if (signal.aborted) reject(signal.reason as Error);
        else resolve();
      };
      signal.addEventListener('abort', leave);
      this.#waiting.add(leave);
    });
  }
}
