import { type JobAttempt, checkedAttemptsMax } from '@das/contracts';
import { yieldTurn } from '@das/platform/basics';
import { LRUCache } from 'lru-cache';

/** Returns the node of each attempt that may use the files of its job. Rejects if the cluster cannot be asked. */
export type FindNodes = (attempts: JobAttempt[]) => Promise<readonly (string | null | undefined)[]>;

const attemptsMax = 4_096;

interface Question {
  readonly attempts: JobAttempt[];
  readonly nodes: ReturnType<FindNodes>;
}

/**
 * A node only claims its attempt in a request, because the switchboard cannot read the stream. So the service asks the cluster. The attempts
 * that arrive during one question share the next.
 */
export class LiveAttempts {
  readonly #checks = new LRUCache<string, Promise<boolean>>({ max: attemptsMax });
  #unsent: Question | undefined;
  #turn: Promise<unknown> = Promise.resolve();

  constructor(private readonly findNodes: FindNodes) {}

  /**
   * Returns whether an attempt belongs to this node. The calls for one attempt resolve in their order. `isFresh`: a question that was sent
   * earlier does not count. Never rejects: without an answer, the attempt counts as ended.
   */
  check(node: string, attempt: JobAttempt, isFresh: boolean): Promise<boolean> {
    const key = toCaller(node, attempt);
    const known = this.#checks.get(key);
    if (known !== undefined && !isFresh) return known;
    const { attempts, nodes } = (this.#unsent ??= this.#queueQuestion());
    const index = attempts.push(attempt) - 1;
    if (attempts.length === checkedAttemptsMax) this.#unsent = undefined;
    const isLive = nodes.then((found) => found[index] === node);
    this.#checks.set(key, isLive);
    return isLive;
  }

  #queueQuestion(): Question {
    const attempts: JobAttempt[] = [];
    const nodes = this.#turn.then(yieldTurn).then(() => {
      if (this.#unsent?.attempts === attempts) this.#unsent = undefined;
      return this.findNodes(attempts).catch(() => []);
    });
    this.#turn = nodes;
    return { attempts, nodes };
  }
}

/** Returns a key for an attempt of a node. */
export const toCaller = (node: string, { generation, part, attempt }: JobAttempt): string =>
  `${node} ${generation} ${part} ${attempt}`;
