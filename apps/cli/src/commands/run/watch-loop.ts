import { ExitError, exitCodes } from '../../errors.js';

/** One run of the job with the current files. */
export interface Round {
  /** Settles when the run has ended. Rejects with the error of this run. */
  readonly over: Promise<void>;
  /** Acts like Ctrl-C: the first call cancels the job, the second one stops the run immediately. */
  interrupt(): void;
}

export interface WatchTools {
  /** Starts a run of the job with the current files. */
  readonly start: () => Round;
  /** Resolves with true when the files have changed, and with false if aborted. */
  readonly waitForChange: (signal: AbortSignal) => Promise<boolean>;
  /** Reports the error of a run. @throws this error if the loop must stop. */
  readonly reportError: (thrown: unknown) => void;
  readonly say: (line: string) => void;
}

/** Whenever the files change, cancels the current run and starts a new one. An interrupt stops the loop. */
export class WatchLoop {
  readonly #ending = new AbortController();
  #round: Round | undefined;

  constructor(private readonly tools: WatchTools) {}

  #leave: (left: Error) => void = () => undefined;

  /** Handles Ctrl-C. The second Ctrl-C terminates the command immediately, even while output is being printed. */
  press(): void {
    if (this.#ending.signal.aborted) this.#leave(new ExitError(exitCodes.cancelled));
    this.#ending.abort();
    this.#round?.interrupt();
  }

  /** Runs until an interrupt. @throws ExitError 130 after an interrupt, and any error that {@link WatchTools.reportError} throws. */
  async run(): Promise<never> {
    const { signal } = this.#ending;
    const left = new Promise<never>((_, reject) => (this.#leave = reject));
    left.catch(() => undefined);
    while (!signal.aborted) await Promise.race([this.#runOnce(signal), left]);
    throw new ExitError(exitCodes.cancelled);
  }

  async #runOnce(ending: AbortSignal): Promise<void> {
    const round = this.tools.start();
    this.#round = round;
    const done = new AbortController();
    const watching = this.tools.waitForChange(AbortSignal.any([ending, done.signal]));
    const ended = round.over.catch(this.tools.reportError);
    try {
      const changed = await Promise.race([watching, ended.then(() => undefined)]);
      if (changed === true) {
        this.tools.say('--- files changed; cancelling the current run');
        round.interrupt();
      }
      await ended;
      this.#round = undefined;
      if (changed === undefined && !ending.aborted) this.tools.say('--- waiting for changes (press Ctrl-C to exit)');
      if (await watching) this.tools.say('--- running again');
    } finally {
      done.abort();
    }
  }
}
