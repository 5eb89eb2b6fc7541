import type { AttemptRef } from '@das/contracts';
import type { JobId, NodeId } from '@das/kernel';
import { findLiveNode } from '@das/store-core';
import type { Database } from '../database/database.service.js';
import { findFacts } from '../jobs/job-rows.js';
import { findOpenParts, toPartKey } from './part-rows.js';
import { GroupCommit } from './group-commit.js';
import type { StoreOperation, StoreReply, StoreRequest } from '../operations/operation.js';

/** Returns a handler for `findLiveAttempt`. Each local part asks once, so the questions that arrive during one read share the next. */
export function createLiveAttemptFinder(db: Database): StoreOperation<'findLiveAttempt'> {
  const questions = new GroupCommit(async (all: readonly AttemptRef[]) => {
    const nodes = new Map<AttemptRef, NodeId | undefined>();
    const findOfJob = async (job: JobId): Promise<void> => {
      const attempts = all.filter((one) => one.job === job);
      const found = await findLiveAttempts(db, { job, attempts });
      attempts.forEach((one, at) => nodes.set(one, found.nodes[at] ?? undefined));
    };
    await Promise.all(Array.from(new Set(all.map(({ job }) => job)), findOfJob));
    return all.map((one) => ({ node: nodes.get(one) }));
  });
  return async (_, task) => questions.submit({ task, key: `${task.job} ${task.part}`, alone: false, bytes: 0 });
}

export async function findLiveAttempts(
  { query }: Database,
  { job: id, attempts }: StoreRequest<'findLiveAttempts'>,
): StoreReply<'findLiveAttempts'> {
  const job = await findFacts(query, id);
  if (job === undefined) return { nodes: attempts.map(() => null) };
  const keys = attempts.flatMap(({ part }) => toPartKey(job.no, job.generation, part) ?? []);
  // A node can claim any part. One that does not fit the columns must not fail the statement for the others.
  const valid = keys.filter(({ f, t, r }) => Number.isSafeInteger(Math.max(f, t)) && r < 2 ** 15);
  const parts = new Map((await findOpenParts(query, valid)).map(({ part }) => [part.part, part]));
  return { nodes: attempts.map((one) => findLiveNode(job, parts.get(one.part), one) ?? null) };
}
