import { limits } from '@das/contracts';
import type { MemoryOperation } from './data.js';

export const claimTerm: MemoryOperation<'claimTerm'> = ({ data, clock }, request) => {
  const hasExpired = data.term === 0 || Math.abs(clock.now() - data.renewedAt) >= limits.termLeaseMs;
  if (data.term === request.above && (request.ifExpired !== true || hasExpired)) {
    data.term++;
    data.leader = request.node;
    data.renewedAt = clock.now();
  }
  const { term, leader } = data;
  return { term, leader, granted: term === request.above + 1 && leader === request.node };
};

export const renewTerm: MemoryOperation<'renewTerm'> = ({ data, clock }, request) => {
  const { term, leader } = data;
  const held = term === request.term && leader === request.node;
  if (held) data.renewedAt = clock.now();
  return { term, leader, held };
};

export const currentTerm: MemoryOperation<'currentTerm'> = ({ data, clock }) => ({
  term: data.term,
  leader: data.leader,
  renewedAgoMs: clock.now() - data.renewedAt,
});
