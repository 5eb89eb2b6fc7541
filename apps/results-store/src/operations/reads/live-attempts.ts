import { findLiveNode } from '@das/store';
import { findFacts } from '../../tables/job-rows.js';
import { openPartOfAttempt } from '../../tables/part-rows.js';
import type { StoreOperation } from '../operation.js';

export const findLiveAttempt: StoreOperation<'findLiveAttempt'> = async ({ query }, attempt) => {
  const job = await findFacts(query, attempt.job);
  return { node: job && findLiveNode(job, await openPartOfAttempt(query, job.no, attempt), attempt) };
};
