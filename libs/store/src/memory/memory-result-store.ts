import type { Clock } from '@das/kernel';
import { toStoreFault } from '../ports/request-checks.js';
import type { OutboxRow, ResultStore } from '../ports/result-store.js';
import { type MemoryData, type MemoryWorld, createEmptyData } from './data.js';
import * as credentials from './credentials.js';
import * as input from './input.js';
import * as terms from './terms.js';
import * as output from './command-output.js';
import * as locks from './locks.js';
import * as objects from './objects.js';
import * as rows from './rows.js';
import { readTimeline } from './timeline.js';
import * as views from './views.js';
import * as work from './work.js';

/**
 * The in-memory implementation of the store, for tests and simulations. It applies the same rules as the store with a database. It is
 * deterministic, because it uses the given clock and no random numbers.
 */
export class MemoryResultStore implements ResultStore {
  readonly #world: MemoryWorld;

  /** Pass the `data` of another instance to simulate two stores with one database. */
  constructor(clock: Clock, data: MemoryData = createEmptyData()) {
    this.#world = { data, clock };
  }
  /** Returns another store instance with the same data. */
  copy(): MemoryResultStore {
    return new MemoryResultStore(this.#world.clock, this.#world.data);
  }

  readonly createJob = this.#bind(input.createJob);
  readonly appendBlock = this.#bind(input.appendBlock);
  readonly sealJob = this.#bind(input.sealJob);
  readonly abandonJob = this.#bind(input.abandonJob);
  readonly deleteJob = this.#bind(input.deleteJob);
  readonly restartSplit = this.#bind(input.restartSplit);
  readonly readItems = this.#bind(input.readItems);
  readonly listBlocks = this.#bind(input.listBlocks);
  readonly readBlob = this.#bind(input.readBlob);
  readonly findObjects = this.#bind(objects.findObjects);
  readonly putObjectPage = this.#bind(objects.putObjectPage);
  readonly sealObject = this.#bind(objects.sealObject);
  readonly readObjectPage = this.#bind(objects.readObjectPage);
  readonly doubtObject = this.#bind(objects.doubtObject);
  readonly savePlan = this.#bind(work.savePlan);
  readonly advanceJob = this.#bind(work.advanceJob);
  readonly loadJobs = this.#bind(views.loadJobs);
  readonly loadParts = this.#bind(views.loadParts);
  readonly stageOutput = this.#bind(work.stageOutput);
  readonly commitPart = this.#bind(work.commitPart);
  readonly readOutput = this.#bind(views.readOutput);
  readonly appendCommandOutput = this.#bind(output.appendCommandOutput);
  readonly readCommandOutput = this.#bind(output.readCommandOutput);
  readonly getJob = this.#bind(views.getJob);
  readonly listJobs = this.#bind(views.listJobs);
  readonly listJobRows = this.#bind(rows.listJobRows);
  readonly summarizeJobs = this.#bind(rows.summarizeJobs);
  readonly readTimeline = this.#bind(readTimeline);
  readonly listParts = this.#bind(views.listParts);
  readonly cancelJob = this.#bind(work.cancelJob);
  readonly revokeCredential = this.#bind(credentials.revokeCredential);
  readonly checkCredential = this.#bind(credentials.checkCredential);
  readonly acquireLock = this.#bind(locks.acquireLock);
  readonly renewLock = this.#bind(locks.renewLock);
  readonly releaseLock = this.#bind(locks.releaseLock);

  /** Deletes locks that were unused for `keptMs`, but keeps their highest fence. The store with a database does this periodically. */
  forgetLocks(keptMs: number): void {
    locks.deleteIdleLocks(this.#world, keptMs);
  }

  readonly claimTerm = this.#bind(terms.claimTerm);
  readonly renewTerm = this.#bind(terms.renewTerm);
  readonly currentTerm = this.#bind(terms.currentTerm);

  /** Converts an operation to a method. The operation is atomic, because it checks all rules before it changes data. */
  #bind<Request extends unknown[], Reply>(act: (world: MemoryWorld, ...request: Request) => Reply) {
    return async (...request: Request): Promise<Reply> => {
      try {
        return act(this.#world, ...request);
      } catch (thrown) {
        throw toStoreFault(thrown);
      }
    };
  }

  async drainOutbox(limit: number, publish: (rows: readonly OutboxRow[]) => Promise<number>): Promise<number> {
    const { data } = this.#world;
    const rows = data.outbox.slice(0, limit);
    const published = rows.slice(0, rows.length > 0 ? await publish(rows) : 0);
    data.outbox = data.outbox.filter((row) => !published.includes(row));
    return published.length;
  }

  async close(): Promise<void> {}
}
