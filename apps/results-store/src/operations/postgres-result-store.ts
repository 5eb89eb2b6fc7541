import { Fault } from '@das/contracts';
import type { ObjectStorage } from '@das/objects';
import {
  type ClaimChecker,
  type ClaimVerdict,
  type ResultStore,
  type StoredClaim,
  StoreAdapter,
} from '@das/store-core';
import type { JobId } from '@das/kernel';
import { sleep } from '@das/platform';
import type { Database } from '../database/database.service.js';
import { sql } from '../database/sql.js';
import * as plans from '../parts/plans.repository.js';
import * as code from './code.js';
import { createJob } from '../jobs/job-creation.repository.js';
import type { CommitReply, CommitRequest, CommitTask } from '../parts/commit-task.js';
import { commitBatch, commitTask } from '../parts/commit-batch.js';
import * as sessions from '../access/sessions.repository.js';
import * as tokens from '../access/tokens.repository.js';
import { readDatabaseFacts, readReplicationFacts, type DatabaseFacts, type ReplicationFacts } from '../health/health.repository.js';
import { GroupCommit } from '../parts/group-commit.js';
import * as input from '../inputs/inputs.repository.js';
import * as items from '../inputs/items.repository.js';
import * as leases from '../jobs/jobs.repository.js';
import * as jobRows from '../jobs/job-search.repository.js';
import { deleteOldEvents } from '../events/events.repository.js';
import * as events from '../events/events.repository.js';
import * as locks from '../locks/locks.repository.js';
import * as nodes from '../nodes/nodes.repository.js';
import * as objects from '../objects/objects.repository.js';
import * as output from '../outputs/command-output.repository.js';
import { changeJob, reserveStarts } from '../jobs/jobs.repository.js';
import { PolicyTable } from '../policies/policies.repository.js';
import { checkClaim } from '../requests/claims.repository.js';
import { createLiveAttemptFinder, findLiveAttempts } from '../parts/attempts.repository.js';
import { readOutput } from '../outputs/outputs.repository.js';
import { readTimeline } from '../parts/timeline.repository.js';
import { abandonJob, deleteExpired, deleteJob } from '../retention/retention.repository.js';
import { stageOutput } from '../parts/staged-output.repository.js';
import * as terms from '../terms/terms.repository.js';
import * as views from '../parts/parts.repository.js';

/**
 * The commit of a part that ran for this time (ms) waits for other commits. In a large cluster, commits arrive too evenly to
 * meet by chance, and a transaction for one commit costs several times as much CPU time as a place in a batch.
 */
const longPartMs = 5_000;
/** Longest time for which such a commit waits (ms). */
const gatherMs = 25;

/** The handlers that need only the database. */
const handlers = {
  ...code,
  ...sessions,
  ...events,
  ...input,
  ...items,
  ...leases,
  ...jobRows,
  ...locks,
  ...nodes,
  ...objects,
  ...output,
  ...plans,
  ...terms,
  ...tokens,
  ...views,
  abandonJob,
  changeJob,
  createJob,
  deleteJob,
  findLiveAttempts,
  readOutput,
  readTimeline,
  reserveStarts,
  stageOutput,
};

/** @throws Fault SERVICE_UNAVAILABLE if this node has no access to the storage. */
function requireStorage(storage: ObjectStorage | undefined): ObjectStorage {
  if (storage !== undefined) return storage;
  throw new Fault('SERVICE_UNAVAILABLE', 'this node has no access to the storage for objects (DAS_OBJECTS=remote)');
}

/**
 * The store in Postgres. Any number of instances can share one database. They keep no state except a cache of blocks, which never change.
 */
export class PostgresResultStore extends StoreAdapter<Database> implements ResultStore, ClaimChecker {
  readonly policies: PolicyTable;
  readonly #commits: GroupCommit<CommitTask, CommitReply>;
  #gathering: Promise<void> | undefined;

  /**
   * @param storage contains the bytes of objects; undefined if this node has no access to it
   * @param end closes the database connections when the store is closed
   */
  constructor(
    private readonly db: Database,
    private readonly storage: ObjectStorage | undefined,
    private readonly end: () => Promise<void>,
  ) {
    super(db, {
      ...handlers,
      findLiveAttempt: createLiveAttemptFinder(db),
      readItems: items.createItemReader(),
      putObjectPage: (_, request, raw) => objects.putObjectPage(db, requireStorage(storage), request, raw),
      hashObject: async (_, { key }) => ({ digest: await requireStorage(storage).hash?.(key) }),
      sealObject: (_, request) => objects.sealObject(db, requireStorage(storage), request),
      doubtObject: (_, request) => objects.doubtObject(db, requireStorage(storage), request),
      readObjectPage: (_, request) => objects.readObjectPage(requireStorage(storage), request),
      commitPart: (_, request, raw) => this.#commit(request, raw),
    });
    this.policies = new PolicyTable(db);
    this.#commits = new GroupCommit((tasks) => commitBatch(db, tasks));
  }

  /** Uses group commit: all commits that arrive during a transaction share the next transaction. */
  async #commit(request: CommitRequest, raw: Uint8Array): Promise<CommitReply> {
    const task = await commitTask(request, raw);
    if (request.busyMs >= longPartMs) await this.#waitForOthers();
    const { job, generation, part } = request.attempt;
    const key = `${job} ${generation} ${part}`;
    return this.#commits.submit({ task, key, alone: request.sealed !== undefined, bytes: raw.length });
  }

  #waitForOthers(): Promise<void> {
    return (this.#gathering ??= sleep(this.db.clock, gatherMs).then(() => (this.#gathering = undefined)));
  }

  /**
   * Deletes ended jobs older than `keptMs`, abandoned uploads, unused code and objects, unused lock names, and old events. Resolves when nothing is
   * left to delete, or `stop` is aborted.
   */
  async deleteOld(keptMs: number, stop?: AbortSignal): Promise<JobId[]> {
    await locks.deleteIdleLocks(this.db, stop);
    const deleted = await deleteExpired(this.db, keptMs, stop);
    if (this.storage !== undefined) await objects.deleteObjects(this.db, this.storage, stop);
    await deleteOldEvents(this.db, stop);
    return deleted;
  }

  checkClaim(node: string, claim: StoredClaim): Promise<ClaimVerdict> {
    return checkClaim(this.db, node, claim);
  }

  setClusterToken(hash: string): Promise<void> {
    return tokens.setClusterToken(this.db, hash);
  }

  /** Returns the facts about the database for the checks of the cluster. */
  examine(): Promise<DatabaseFacts> {
    return readDatabaseFacts(this.db);
  }

  examineReplication(): Promise<ReplicationFacts> {
    return readReplicationFacts(this.db);
  }

  /** @throws Fault STORE_UNAVAILABLE if the database is unavailable. */
  async ping(): Promise<void> {
    await this.db.query(sql`select 1`);
  }

  async close(): Promise<void> {
    await this.#commits.waitUntilIdle();
    await this.end();
  }
}
