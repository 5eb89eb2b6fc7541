import { findLiveNode } from '../../core/input.js';
import type { MemoryOperation } from './data.js';

export const findLiveAttempt: MemoryOperation<'findLiveAttempt'> = ({ data }, attempt) => {
  const job = data.jobs.get(attempt.job);
  return { node: job && findLiveNode(job, job.parts.get(attempt.part), attempt) };
};

export const findLiveAttempts: MemoryOperation<'findLiveAttempts'> = ({ data }, request) => {
  const job = data.jobs.get(request.job);
  return { nodes: request.attempts.map((one) => (job && findLiveNode(job, job.parts.get(one.part), one)) ?? null) };
};
