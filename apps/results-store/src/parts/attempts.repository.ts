import type { AttemptRef, ReplyOf, RequestOf, findLiveAttempt, findLiveAttempts } from '@das/contracts';
import { type JobId, type NodeId } from '@das/kernel';
import { findLiveNode } from '@das/store-core';
import { Injectable } from '@nestjs/common';
import { Database } from '../database/database.service.js';
import { findFacts } from '../jobs/job-rows.js';
import { GroupCommit } from '../database/group-commit.js';
import { findOpenParts, toPartKey } from './part-rows.js';

/** Finds out whether attempts are still live, and on which nodes. */
@Injectable()
export class AttemptsRepository {
  readonly #questions = new GroupCommit((attempts: readonly AttemptRef[]) => this.#findNodes(attempts));

  constructor(private readonly db: Database) {}

  async findLiveAttempts({
    job: id,
    attempts,
  }: RequestOf<typeof findLiveAttempts>): Promise<ReplyOf<typeof findLiveAttempts>> {
    const job = await findFacts(this.db.query, id);
    if (job === undefined) return { nodes: attempts.map(() => null) };
    const keys = attempts.flatMap(({ part }) => toPartKey(job.no, job.generation, part) ?? []);
    // A node can claim any part. One that does not fit the columns must not fail the statement for the others.
    const valid = keys.filter(
      (key) => Number.isSafeInteger(Math.max(key.from_item, key.to_item)) && key.tries < 2 ** 15,
    );
    const parts = new Map((await findOpenParts(this.db.query, valid)).map(({ part }) => [part.part, part]));
    return { nodes: attempts.map((one) => findLiveNode(job, parts.get(one.part), one) ?? null) };
  }

  /** Each local part asks once, so the questions that arrive during one read share the next. */
  async findLiveAttempt(task: RequestOf<typeof findLiveAttempt>): Promise<ReplyOf<typeof findLiveAttempt>> {
    return this.#questions.submit({ task, key: `${task.job} ${task.part}`, alone: false, bytes: 0 });
  }

  async #findNodes(all: readonly AttemptRef[]): Promise<ReplyOf<typeof findLiveAttempt>[]> {
    const nodes = new Map<AttemptRef, NodeId | undefined>();
    const findOfJob = async ([job, attempts]: [JobId, AttemptRef[]]): Promise<void> => {
      const found = await this.findLiveAttempts({ job, attempts });
      attempts.forEach((one, at) => nodes.set(one, found.nodes[at] ?? undefined));
    };
    await Promise.all([...Map.groupBy(all, ({ job }) => job)].map(findOfJob));
    return all.map((one) => ({ node: nodes.get(one) }));
  }
}
