import { findLiveNode } from '@das/store';
import { findFacts } from '../../tables/job-rows.js';
import { findOpenParts, openPartOfAttempt, toPartKey } from '../../tables/part-rows.js';
import type { StoreOperation } from '../operation.js';

export const findLiveAttempt: StoreOperation<'findLiveAttempt'> = async ({ query }, attempt) => {
  const job = await findFacts(query, attempt.job);
  return { node: job && findLiveNode(job, await openPartOfAttempt(query, job.no, attempt), attempt) };
};

export const findLiveAttempts: StoreOperation<'findLiveAttempts'> = async ({ query }, { job: id, attempts }) => {
  const job = await findFacts(query, id);
  if (job === undefined) return { nodes: attempts.map(() => null) };
  const keys = attempts.flatMap(({ part }) => toPartKey(job.no, job.generation, part) ?? []);
  // A node can claim any part. One that does not fit the columns must not fail the statement for the others.
  const valid = keys.filter(({ f, t, r }) => Number.isSafeInteger(Math.max(f, t)) && r < 2 ** 15);
  const parts = new Map((await findOpenParts(query, valid)).map(({ part }) => [part.part, part]));
  return { nodes: attempts.map((one) => findLiveNode(job, parts.get(one.part), one) ?? null) };
};
