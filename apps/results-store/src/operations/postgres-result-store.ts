import { Fault } from '@das/contracts';
import type { ObjectStorage } from '@das/objects';
import type { OutboxRow, ResultStore } from '@das/store';
import type { JobId } from '@das/kernel';
import type { Database } from '../database/database.js';
import * as acts from './save-plan.js';
import { BlockCache } from './block-cache.js';
import * as code from './code.js';
import { createJob } from './create-job.js';
import type { CommitReply, CommitTask } from './commit-task.js';
import { commitBatch, commitTask } from './commits.js';
import * as credentials from './credentials.js';
import { GroupCommit } from './group-commit.js';
import * as input from './input.js';
import * as jobRows from './reads/job-rows.js';
import { drainOutbox } from '../tables/outbox.js';
import * as locks from './user-locks.js';
import * as objects from './objects/objects.js';
import * as output from './reads/command-output.js';
import { readOutput } from './reads/read-output.js';
import { readTimeline } from './reads/timeline.js';
import { deleteExpired, deleteJob } from './retention.js';
import { stageOutput } from './staged.js';
import * as terms from './terms.js';
import * as views from './reads/views.js';

/**
 * The store in Postgres. Any number of instances can share one database. They keep no state except a cache of blocks, which never change.
 */
export class PostgresResultStore implements ResultStore {
  readonly #commits: GroupCommit<CommitTask, CommitReply>;
  readonly #blocks = new BlockCache();

  /**
   * @param storage contains the bytes of objects; undefined if this node has no access to it
   * @param end closes the database connections when the store is closed
   */
  constructor(
    private readonly db: Database,
    private readonly storage: ObjectStorage | undefined,
    private readonly end: () => Promise<void>,
  ) {
    this.#commits = new GroupCommit((tasks) => commitBatch(db, tasks));
  }

  readonly createJob: ResultStore['createJob'] = (request, raw) => createJob(this.db, request, raw);
  readonly appendBlock: ResultStore['appendBlock'] = (request, raw) => input.appendBlock(this.db, request, raw);
  readonly sealJob: ResultStore['sealJob'] = (request) => input.sealJob(this.db, request);
  readonly abandonJob: ResultStore['abandonJob'] = (request) => input.abandonJob(this.db, request);
  readonly restartSplit: ResultStore['restartSplit'] = (request) => input.restartSplit(this.db, request);
  readonly readItems: ResultStore['readItems'] = (request) => input.readItems(this.db, this.#blocks, request);
  readonly listBlocks: ResultStore['listBlocks'] = (request) => input.listBlocks(this.db, request);
  readonly readBlob: ResultStore['readBlob'] = (request) => code.readBlob(this.db, request);
  readonly findObjects: ResultStore['findObjects'] = (request) => objects.findObjects(this.db, request);
  readonly putObjectPage: ResultStore['putObjectPage'] = (request, raw) =>
    objects.putObjectPage(this.db, this.#openedStorage, request, raw);
  readonly sealObject: ResultStore['sealObject'] = (request) =>
    objects.sealObject(this.db, this.#openedStorage, request);
  readonly readObjectPage: ResultStore['readObjectPage'] = (request) =>
    objects.readObjectPage(this.#openedStorage, request);
  readonly doubtObject: ResultStore['doubtObject'] = (request) => objects.doubtObject(this.db, request);
  readonly savePlan: ResultStore['savePlan'] = (request) => acts.savePlan(this.db, request);
  readonly advanceJob: ResultStore['advanceJob'] = (request) => acts.advanceJob(this.db, request);
  readonly cancelJob: ResultStore['cancelJob'] = (request) => acts.cancelJob(this.db, request);
  readonly deleteJob: ResultStore['deleteJob'] = (request) => deleteJob(this.db, request);
  readonly loadJobs: ResultStore['loadJobs'] = (request) => views.loadJobs(this.db, request);
  readonly loadParts: ResultStore['loadParts'] = (request) => views.loadParts(this.db, request);
  readonly getJob: ResultStore['getJob'] = (request) => views.getJob(this.db, request);
  readonly listJobs: ResultStore['listJobs'] = (request) => views.listJobs(this.db, request);
  readonly listJobRows: ResultStore['listJobRows'] = (request) => jobRows.listJobRows(this.db, request);
  readonly summarizeJobs: ResultStore['summarizeJobs'] = (request) => jobRows.summarizeJobs(this.db, request);
  readonly listParts: ResultStore['listParts'] = (request) => views.listParts(this.db, request);
  readonly readTimeline: ResultStore['readTimeline'] = (request) => readTimeline(this.db, request);
  readonly readOutput: ResultStore['readOutput'] = (request) => readOutput(this.db, request);
  readonly appendCommandOutput: ResultStore['appendCommandOutput'] = (request, raw) =>
    output.appendCommandOutput(this.db, request, raw);
  readonly readCommandOutput: ResultStore['readCommandOutput'] = (request) =>
    output.readCommandOutput(this.db, request);
  readonly stageOutput: ResultStore['stageOutput'] = (request, raw) => stageOutput(this.db, request, raw);
  readonly acquireLock: ResultStore['acquireLock'] = (request) => locks.acquireLock(this.db, request);
  readonly renewLock: ResultStore['renewLock'] = (request) => locks.renewLock(this.db, request);
  readonly releaseLock: ResultStore['releaseLock'] = (request) => locks.releaseLock(this.db, request);
  readonly revokeCredential: ResultStore['revokeCredential'] = (request) =>
    credentials.revokeCredential(this.db, request);
  readonly checkCredential: ResultStore['checkCredential'] = (request) => credentials.checkCredential(this.db, request);
  readonly claimTerm: ResultStore['claimTerm'] = (request) => terms.claimTerm(this.db, request);
  readonly renewTerm: ResultStore['renewTerm'] = (request) => terms.renewTerm(this.db, request);
  readonly currentTerm: ResultStore['currentTerm'] = (request) => terms.currentTerm(this.db, request);

  get #openedStorage(): ObjectStorage {
    if (this.storage !== undefined) return this.storage;
    throw new Fault('SERVICE_UNAVAILABLE', 'this node has no access to the storage for objects (DAS_OBJECTS=remote)');
  }

  /** Uses group commit: all commits that arrive during a transaction share the next transaction. */
  readonly commitPart: ResultStore['commitPart'] = async (request, raw) => {
    const task = await commitTask(request, raw);
    const { job, generation, part } = request.attempt;
    const key = `${job} ${generation} ${part}`;
    return this.#commits.submit({ task, key, alone: request.sealed !== undefined, bytes: raw.length });
  };

  drainOutbox(limit: number, publish: (rows: readonly OutboxRow[]) => Promise<number>): Promise<number> {
    return drainOutbox(this.db, limit, publish);
  }

  /**
   * Deletes ended jobs older than `keptMs`, abandoned uploads, unused code and objects, and unused lock names. Resolves when nothing is
   * left to delete, or `stop` is aborted.
   */
  async deleteOld(keptMs: number, stop?: AbortSignal): Promise<JobId[]> {
    await locks.deleteIdleLocks(this.db, stop);
    const deleted = await deleteExpired(this.db, keptMs, stop);
    if (this.storage !== undefined) await objects.deleteObjects(this.db, this.storage, stop);
    return deleted;
  }

  /** @throws Fault STORE_UNAVAILABLE if the database is unavailable. */
  async ping(): Promise<void> {
    await this.db.query('select 1');
  }

  async close(): Promise<void> {
    await this.#commits.waitUntilIdle();
    await this.end();
  }
}
