import type { JobAttempt } from '@das/contracts';
import { LRUCache } from 'lru-cache';

/** Returns the node of an attempt if the attempt may use the files of its job. Rejects if the cluster cannot be asked. */
export type FindNode = (attempt: JobAttempt) => Promise<string | undefined>;

const attemptsMax = 4_096;

interface Check {
  readonly isLive: Promise<boolean>;
  isPending: boolean;
}

/** A node only claims its attempt in a request, because the switchboard cannot read the stream. So the service asks the cluster. */
export class LiveAttempts {
  readonly #checks = new LRUCache<string, Check>({ max: attemptsMax });

  constructor(private readonly findNode: FindNode) {}

  /**
   * Returns whether an attempt belongs to this node. The calls for one attempt resolve in their order. `isFresh`: an answer that has
   * arrived earlier does not count. Never rejects: without an answer, the attempt counts as ended.
   */
  check(node: string, attempt: JobAttempt, isFresh: boolean): Promise<boolean> {
    const key = toCaller(node, attempt);
    const known = this.#checks.get(key);
    if (known !== undefined && (known.isPending || !isFresh)) return known.isLive;
    const asking = this.findNode(attempt).catch(() => undefined);
    const check: Check = {
      isPending: true,
      isLive: asking.then((found) => ((check.isPending = false), found === node)),
    };
    this.#checks.set(key, check);
    return check.isLive;
  }

  /** Returns those attempts that an earlier check has confirmed for this node. The cluster confirms none that has ended. */
  async selectOwn(node: string, attempts: readonly JobAttempt[]): Promise<JobAttempt[]> {
    const isOwn = await Promise.all(
      attempts.map(async (attempt) => this.#checks.peek(toCaller(node, attempt))?.isLive),
    );
    return attempts.filter((_, index) => isOwn[index]);
  }
}

/** Returns a key for an attempt of a node. */
export const toCaller = (node: string, { generation, part, attempt }: JobAttempt): string =>
  `${node} ${generation} ${part} ${attempt}`;
