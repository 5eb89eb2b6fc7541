import { LaunchQueue } from '../launch-queue.js';
import type { StartedJob } from '../launcher.js';

/** Maximum number of sessions that a pool has for its tenants. Each costs two connections, and hundreds would overload a node. */
export const tenantSessionsMax = 32;

/** The calls of one tenant. */
export interface TurnTaker {
  /** False if all its calls were aborted while it has waited. */
  needsSession(): boolean;
  /** Lets its session end with the calls that it has. */
  endTurn(): void;
}

/** Limits the sessions of a pool's tenants. While a tenant waits for one, the others get no further calls, so all take turns. */
export class TenantTurns {
  readonly #queue = new LaunchQueue(tenantSessionsMax);
  readonly #takers = new Map<StartedJob, TurnTaker>();

  constructor(private readonly signal: AbortSignal) {}

  get isCrowded(): boolean {
    return this.#queue.hasWaiting;
  }

  /** Resolves with undefined if the job is no longer needed. The turn ends with `finish` of the job. @throws the errors of `start`; the reason of the signal. */
  startJob(taker: TurnTaker, start: () => Promise<StartedJob>): Promise<StartedJob | undefined> {
    const started = Promise.withResolvers<StartedJob | undefined>();
    const takeTurn = async (): Promise<void> => {
      if (!taker.needsSession()) return started.resolve(undefined);
      const job = await start();
      this.#takers.set(job, taker);
      await new Promise<void>((resolve) => started.resolve({ ...job, finish: () => job.finish().then(resolve) }));
      this.#takers.delete(job);
    };
    this.#queue.run(takeTurn, this.signal).catch(started.reject);
    if (this.isCrowded) for (const other of this.#takers.values()) other.endTurn();
    return started.promise;
  }
}
