import { findLiveNode } from '../../core/input.js';
import type { MemoryOperation } from './data.js';

export const findLiveAttempt: MemoryOperation<'findLiveAttempt'> = ({ data }, attempt) => {
  const job = data.jobs.get(attempt.job);
  return { node: job && findLiveNode(job, job.parts.get(attempt.part), attempt) };
};
