import type { CopySettings, JobAttempt } from '@das/contracts';
import { createId } from '@das/platform/basics';
import { KnownPaths } from './known-paths.js';

/** The state that the parts of one job share on this node. */
export class CopyJob {
  settings: CopySettings | undefined;
  /** The answers that hold for the whole job. */
  readonly software = new KnownPaths();
  /** The attempts whose records the file service can delete. The next part passes them on. */
  readonly committed: JobAttempt[] = [];
  /** The causes for which parts have gone home, and which have a note. */
  readonly causes = new Set<string>();
  /** The workers of an earlier edition have outdated answers, so they get no further part. */
  edition = 0;
  /** The software that items change in place, until the file service knows it. */
  readonly changing = new Set<string>();
  /** Marks the blocks that leave the cache with the job. */
  readonly scope = createId();
  readonly #pending = new Map<string, Promise<unknown>>();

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
