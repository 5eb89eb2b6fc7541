import type { RequestOf, advanceJob } from '@das/contracts';
import { sleep } from '@das/platform';
import { type StoredCheckpoint, toCheckpointCommit } from '@das/store-core';
import { Injectable, type OnApplicationShutdown } from '@nestjs/common';
import { Database } from '../database/database.service.js';
import { commitBatch, prepareCommit } from './commit-batch.js';
import type { CommitReply, CommitRequest, CommitTask } from './commit-task.js';
import { GroupCommit } from '../database/group-commit.js';
import { sql } from '../database/sql.js';
import { fromOpenPartRow, openPartColumns } from './part-rows.js';
import type { OpenPartEntity } from './part.entity.js';

/**
 * The commit of a part that ran for this time (ms) waits for other commits. In a large cluster, commits arrive too evenly to
 * meet by chance, and a transaction for one commit costs several times as much CPU time as a place in a batch.
 */
const longPartMs = 5_000;
/** Longest time for which such a commit waits (ms). */
const commitDelayMs = 25;

/** Stores the outcomes of attempts with group commit: all commits that arrive during a transaction share the next one. */
@Injectable()
export class CommitsService implements OnApplicationShutdown {
  readonly #commits = new GroupCommit<CommitTask, CommitReply>((tasks) => commitBatch(this.db, tasks));
  #delay: Promise<void> | undefined;

  constructor(private readonly db: Database) {}

  /** Queues a commit. {@link commitBatch} has its transaction. */
  async commitPart(request: CommitRequest, raw: Uint8Array): Promise<CommitReply> {
    const task = await prepareCommit(request, raw);
    if (request.busyMs >= longPartMs) await this.#waitForOthers();
    const { job, generation, part } = request.attempt;
    const key = `${job} ${generation} ${part}`;
    return this.#commits.submit({ task, key, alone: request.sealed !== undefined, bytes: raw.length });
  }

  /** Must precede the early end of a job, whose lost attempts get no successor. A retry of the job then skips their finished items. */
  async commitCheckpoints({ job, generation, leaderRef }: RequestOf<typeof advanceJob>): Promise<void> {
    const rows = await this.db.query<OpenPartEntity>(sql`select ${openPartColumns}, p.checkpoint
      from jobs j join open_parts p on p.job_no = j.no and p.generation = j.generation
      where j.id = ${job} and j.generation = ${generation} and p.checkpoint is not null
        and ${leaderRef.term} = (select term from leadership_term)`);
    const requests = rows.flatMap(
      (row) =>
        toCheckpointCommit(
          { job, generation },
          fromOpenPartRow(row),
          JSON.parse(row.checkpoint!) as StoredCheckpoint,
        ) ?? [],
    );
    await Promise.all(requests.map((request) => this.commitPart(request, new Uint8Array())));
  }

  onApplicationShutdown(): Promise<void> {
    return this.#commits.waitUntilIdle();
  }

  #waitForOthers(): Promise<void> {
    return (this.#delay ??= sleep(this.db.clock, commitDelayMs).then(() => (this.#delay = undefined)));
  }
}
