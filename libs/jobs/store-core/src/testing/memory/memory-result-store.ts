import type { Clock } from '@das/kernel';
import { type ResultStore, StoreAdapter } from '../result-store.js';
import { type MemoryData, type MemoryContext, createEmptyData } from './data.js';
import { changeJob } from './change-job.js';
import * as sessions from './sessions.js';
import * as events from './events.js';
import * as input from './input.js';
import * as terms from './terms.js';
import * as output from './command-output.js';
import { findLiveAttempt, findLiveAttempts } from './live-attempts.js';
import * as locks from './locks.js';
import * as nodes from './nodes.js';
import * as objects from './objects.js';
import * as rows from './rows.js';
import { reserveStarts } from './quotas.js';
import { findNewestRetry } from './retries.js';
import { readTimeline } from './timeline.js';
import * as tokens from './tokens.js';
import * as views from './views.js';
import * as work from './work.js';

/** Each handler is atomic, because it checks all rules before it changes data. */
const handlers = {
  ...sessions,
  ...events,
  ...input,
  ...locks,
  ...nodes,
  ...objects,
  ...output,
  ...rows,
  ...terms,
  ...tokens,
  ...views,
  ...work,
  changeJob,
  findLiveAttempt,
  findLiveAttempts,
  findNewestRetry,
  readTimeline,
  reserveStarts,
};

/**
 * The in-memory implementation of the store, for tests and simulations. It applies the same rules as the store with a database. It is
 * deterministic, because it uses the given clock and no random numbers.
 */
export class MemoryResultStore extends StoreAdapter<MemoryContext> implements ResultStore {
  readonly #context: MemoryContext;

  /** Pass the `data` of another instance to simulate two stores with one database. */
  constructor(clock: Clock, data: MemoryData = createEmptyData()) {
    const context = { data, clock };
    super(context, handlers);
    this.#context = context;
  }

  /** Returns another store instance with the same data. */
  copy(): MemoryResultStore {
    return new MemoryResultStore(this.#context.clock, this.#context.data);
  }

  /** Deletes locks that were unused for `keptMs`, but keeps their highest fence. The store with a database does this periodically. */
  forgetLocks(keptMs: number): void {
    locks.deleteIdleLocks(this.#context, keptMs);
  }

  async setClusterToken(hash: string): Promise<void> {
    tokens.setClusterToken(this.#context, hash);
  }

  async close(): Promise<void> {}
}
