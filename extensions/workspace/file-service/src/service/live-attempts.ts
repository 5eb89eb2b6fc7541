import { type JobAttempt, checkedAttemptsMax } from '@das/contracts';
import { shareBatches } from '@das/kernel';
import { yieldTurn } from '@das/platform/basics';
import { LRUCache } from 'lru-cache';

/** Returns the node of each attempt that may use the files of its job. Rejects if the cluster cannot be asked. */
export type FindNodes = (attempts: JobAttempt[]) => Promise<readonly (string | null | undefined)[]>;

const attemptsMax = 4_096;

/**
 * A node only claims its attempt in a request, because the rendezvous cannot read the stream. So the service asks the cluster. The attempts
 * that arrive during one question share the next.
 */
export class LiveAttempts {
  readonly #checks = new LRUCache<string, Promise<boolean>>({ max: attemptsMax });
  readonly #findNode: (attempt: JobAttempt) => Promise<string | null | undefined>;

  constructor(findNodes: FindNodes) {
    this.#findNode = shareBatches((attempts) => findNodes(attempts).catch(() => []), {
      pause: yieldTurn,
      mayJoin: (batch) => batch.length < checkedAttemptsMax,
    });
  }

  /**
   * Returns whether an attempt belongs to this node. The calls for one attempt resolve in their order. `isFresh`: a question that was sent
   * earlier does not count. Never rejects: without an answer, the attempt counts as ended.
   */
  check(node: string, attempt: JobAttempt, isFresh: boolean): Promise<boolean> {
    const key = toCaller(node, attempt);
    const known = this.#checks.get(key);
    if (known !== undefined && !isFresh) return known;
    const isLive = this.#findNode(attempt).then((found) => found === node);
    this.#checks.set(key, isLive);
    return isLive;
  }
}

/** Returns a key for an attempt of a node. */
export const toCaller = (node: string, { generation, part, attempt }: JobAttempt): string =>
  `${node} ${generation} ${part} ${attempt}`;
