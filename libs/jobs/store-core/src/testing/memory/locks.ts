import type { LockHolder } from '@das/contracts';
import { isAttemptLive } from '../../core/input.js';
import { type LockDecision, decideAcquire, decideRelease, decideRenew } from '../../core/locks.js';
import type { MemoryOperation, MemoryContext } from './data.js';

export const acquireLock: MemoryOperation<'acquireLock'> = (context, request) => {
  const { locks, fenceFloor: floor } = context.data;
  const stored = locks.get(request.name);
  const askerLive = isLive(context, request.holder);
  const holderLive = isLive(context, stored?.holder);
  const now = context.clock.now();
  const jobOwner =
    request.holder.kind === 'attempt' ? context.data.jobs.get(request.holder.job)?.spec.owner : undefined;
  return applyDecision(
    context,
    request.name,
    decideAcquire({ stored, floor, request, askerLive, holderLive, jobOwner, now }),
  );
};

export const renewLock: MemoryOperation<'renewLock'> = (context, request) => {
  const stored = context.data.locks.get(request.name);
  return applyDecision(
    context,
    request.name,
    decideRenew(stored, request, isLive(context, request.holder), context.clock.now()),
  );
};

export const releaseLock: MemoryOperation<'releaseLock'> = (context, request) =>
  applyDecision(
    context,
    request.name,
    decideRelease(context.data.locks.get(request.name), request, context.clock.now()),
  );

export function deleteIdleLocks({ data, clock }: MemoryContext, keptMs: number): void {
  for (const [name, { until, fence }] of data.locks) {
    if (until >= clock.now() - keptMs) continue;
    data.locks.delete(name);
    data.fenceFloor = Math.max(data.fenceFloor, fence);
  }
}

function applyDecision<Reply>({ data }: MemoryContext, name: string, { write, reply }: LockDecision<Reply>): Reply {
  if (write !== undefined) data.locks.set(name, write);
  return reply;
}

function isLive({ data }: MemoryContext, holder: LockHolder | undefined): boolean {
  if (holder?.kind !== 'attempt') return holder !== undefined;
  const job = data.jobs.get(holder.job);
  return job !== undefined && isAttemptLive(job, job.parts.get(holder.part), holder);
}
