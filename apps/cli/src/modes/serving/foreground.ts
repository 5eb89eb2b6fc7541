import { type Cancel, getErrorMessage } from '@das/kernel';
import type { ServedJob } from './served-job.js';

/** Time after the submission at which the service begins to poll (ms). A shorter job pays nothing for it, and a node waits for it. */
const startAfterMs = 250;

/** The file service within the command that has submitted a job. */
export class ForegroundService {
  readonly #stop = new AbortController();
  readonly #cancelStart: Cancel;
  #running: Promise<void> | undefined;

  constructor(readonly served: ServedJob) {
    // The nodes of an untrusted cluster request nothing.
    const start = (): void => void (served.isTrusted && (this.#running = this.#run()));
    this.#cancelStart = served.client.clock.callAfter(startAfterMs, start);
  }

  /** Resolves when another process can serve the job. Never throws. */
  async stop(): Promise<void> {
    this.#cancelStart();
    this.#stop.abort();
    await this.#running;
  }

  async #run(): Promise<void> {
    try {
      await (await import('./serve-job.js')).serveJob(this.served, this.#stop.signal);
    } catch (error) {
      const { job, note } = this.served;
      note(
        `other machines get no more files: ${getErrorMessage(error)}. To serve them again, run das job resume ${job}`,
      );
    }
  }
}
