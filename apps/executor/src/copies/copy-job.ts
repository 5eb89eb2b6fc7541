import type { CopySettings } from '@das/contracts';
import { KnownPaths } from './known-paths.js';

/** The state that the parts of one job share on this node. */
export class CopyJob {
  settings: CopySettings | undefined;
  /** The answers that hold for the whole job. */
  readonly software = new KnownPaths();
  /** Stop the parts that have not begun to return their files. */
  readonly stoppers = new Set<(refusal: Error) => void>();
  /** After the refusal of one part, this node commits nothing more. */
  refusal: Error | undefined;
  readonly #pending = new Map<string, Promise<unknown>>();

  /** Stops the work of this node on the job. The leader cannot do this, because it does not know which parts have returned their files. */
  leave(refusal: Error): void {
    this.refusal ??= refusal;
    for (const stop of this.stoppers) stop(this.refusal);
  }

  /**
   * Runs `ask` after all earlier calls with the same topic have ended. So the workers of a job, which start together and read the same
   * files, find each other's answers. They do not share a request, because a request ends with its attempt.
   */
  async takeTurn<T>(topic: string, ask: () => Promise<T>): Promise<T> {
    const asking = this.#pending.get(topic)?.then(ask, ask) ?? ask();
    this.#pending.set(topic, asking);
    try {
      return await asking;
    } finally {
      if (this.#pending.get(topic) === asking) this.#pending.delete(topic);
    }
  }
}
