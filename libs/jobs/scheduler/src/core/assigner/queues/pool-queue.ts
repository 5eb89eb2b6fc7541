import { type JobSpec, getOpenInput, getOwner } from '@das/contracts';
import type { JobId } from '@das/kernel';

/** Returns whether the job is a session of a client's pool. Any client can submit such a job, so this fact must grant little. */
export const isPool = (spec: JobSpec): boolean => getOpenInput(spec)?.exclusive === true && spec.command === undefined;

/** The pools of one user. */
interface UserPools {
  readonly open: Set<JobId>;
  /** The pools that have work and no running attempt, the longest waiting first. */
  readonly waiting: Set<JobId>;
}

/** The open pools by their users, and the order in which the waiting ones get extra attempts. */
export class PoolQueue {
  readonly #users = new Map<string, UserPools>();
  /** The users with a waiting pool, in the order of their turns. */
  readonly #turns = new Map<string, UserPools>();

  get isEmpty(): boolean {
    return this.#turns.size === 0;
  }

  /** Number of users with an open pool. */
  get users(): number {
    return this.#users.size;
  }

  /** Adds or updates a pool. */
  set(spec: JobSpec, isWaiting: boolean): void {
    const user = getOwner(spec);
    const pools = this.#users.get(user) ?? { open: new Set(), waiting: new Set() };
    this.#users.set(user, pools);
    pools.open.add(spec.job);
    if (isWaiting) pools.waiting.add(spec.job);
    else pools.waiting.delete(spec.job);
    if (pools.waiting.size > 0) this.#turns.set(user, pools);
    else this.#turns.delete(user);
  }

  /** Removes a pool whose job has ended. */
  delete(spec: JobSpec): void {
    this.set(spec, false);
    const user = getOwner(spec);
    const { open } = this.#users.get(user)!;
    open.delete(spec.job);
    if (open.size === 0) this.#users.delete(user);
  }

  isWaiting(spec: JobSpec): boolean {
    return this.#turns.get(getOwner(spec))?.waiting.has(spec.job) === true;
  }

  /**
   * Offers each waiting pool once, and the users take turns. `serve` returns whether the pool has received an attempt. Its user then goes
   * to the end of the queue, so a user with many pools gets no more turns than a user with one.
   */
  serveInTurn(serve: (job: JobId) => boolean): void {
    const turns = [...this.#turns].map(([user, pools]) => ({ user, pools, rest: [...pools.waiting] }));
    // The loop also visits the turns that it appends.
    for (const turn of turns) {
      const served = turn.rest.findIndex(serve);
      if (served < 0) continue;
      turns.push({ ...turn, rest: turn.rest.slice(served + 1) });
      if (this.#turns.delete(turn.user)) this.#turns.set(turn.user, turn.pools);
    }
  }
}
