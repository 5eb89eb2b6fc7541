import {
  type LockHolder,
  type LockOwner,
  type ReplyOf,
  type RequestOf,
  type acquireLock,
  getOwner,
  type releaseLock,
  type renewLock,
} from '@das/contracts';

/** The store adds the user to an attempt, so that a worker cannot name another one. */
type StoredHolder = LockHolder & { readonly user?: string | undefined };

/** A stored lock. After a release, it has no holder. `until` is the time when the TTL expires, by the clock of the store (ms). */
export interface StoredLock {
  /** Fencing token of the latest holder. */
  readonly fence: number;
  readonly holder: StoredHolder | undefined;
  readonly until: number;
}

/** A decision about a lock. `write`: the new state of the lock. Omitted if the lock does not change. */
export interface LockDecision<Reply> {
  readonly write?: StoredLock;
  readonly reply: Reply;
}

export interface AcquireInput {
  /** The stored lock. Undefined if no lock with this name is stored. */
  readonly stored: StoredLock | undefined;
  /** The highest fencing token of all deleted lock names. The first token of a new name is higher. */
  readonly floor: number;
  readonly request: RequestOf<typeof acquireLock>;
  /** Whether the sender of the request may hold a lock. This is true for a client, and for an attempt that has not ended. */
  readonly askerLive: boolean;
  /** Whether the holder of the lock still exists: a client, or an attempt that has not ended. */
  readonly holderLive: boolean;
  /** If the sender is an attempt: the owner of its job. */
  readonly jobOwner?: string | undefined;
  readonly now: number;
}

const getUser = ({ user }: StoredHolder): string => getOwner({ owner: user });
const toOwner = (holder: StoredHolder): LockOwner => ({
  ...(holder.kind === 'client' ? { kind: 'client' } : holder),
  user: getUser(holder),
});
const toExpiry = (until: number, now: number) => ({ expiresAt: until, leftMs: until - now });

/** Grants a lock that is free. If the current holder requests its lock again, the TTL restarts and the fence stays the same. */
export function decideAcquire(input: AcquireInput): LockDecision<ReplyOf<typeof acquireLock>> {
  const { stored, floor, request, askerLive, holderLive, jobOwner, now } = input;
  if (!askerLive) return { reply: { outcome: 'staleAttempt' } };
  const holder = getHolder(stored, now);
  const mine = holder !== undefined && isSameHolder(holder, request.holder);
  if (stored !== undefined && holder !== undefined && !mine && holderLive)
    return { reply: { outcome: 'held', by: toOwner(holder), ...toExpiry(stored.until, now) } };
  const last = stored?.fence ?? floor;
  const fence = mine ? last : last + 1;
  const next = jobOwner === undefined ? request.holder : { ...request.holder, user: jobOwner };
  const write = { fence, holder: next, until: now + request.ttlMs };
  return { write, reply: { outcome: 'acquired', fence, ...toExpiry(write.until, now) } };
}

/**
 * Restarts the TTL of a lock for its holder. After the TTL has expired, the request is rejected, because another client may have held the
 * lock since then.
 */
export function decideRenew(
  stored: StoredLock | undefined,
  request: RequestOf<typeof renewLock>,
  askerLive: boolean,
  now: number,
): LockDecision<ReplyOf<typeof renewLock>> {
  if (!askerLive || stored === undefined || !holds(stored, request, now)) return { reply: { outcome: 'lost' } };
  const until = now + request.ttlMs;
  return {
    write: { ...stored, until },
    reply: { outcome: 'renewed', fence: stored.fence, ...toExpiry(until, now) },
  };
}

/** Releases a lock. The fence is kept, so that the next holder gets a higher one. */
export function decideRelease(
  stored: StoredLock | undefined,
  request: RequestOf<typeof releaseLock>,
  now: number,
): LockDecision<ReplyOf<typeof releaseLock>> {
  const isForced = request.holder.kind === 'any';
  const holder = request.holder.kind === 'any' ? getHolder(stored, now) : request.holder;
  if (stored === undefined || holder === undefined || !holds(stored, { ...request, holder }, now))
    return { reply: { outcome: 'notHeld' } };
  const reply = { outcome: 'released' as const, ...(isForced && { by: toOwner(holder) }) };
  return { write: { fence: stored.fence, holder: undefined, until: now }, reply };
}

/** Returns the holder of the lock. Returns undefined if the lock was released or its TTL has expired. */
export function getHolder(stored: StoredLock | undefined, now: number): StoredHolder | undefined {
  return stored !== undefined && stored.until > now ? stored.holder : undefined;
}

function holds(stored: StoredLock, asked: { holder: LockHolder; fence?: number | undefined }, now: number): boolean {
  const holder = getHolder(stored, now);
  if (holder === undefined || !isSameHolder(holder, asked.holder)) return false;
  return asked.fence === undefined || asked.fence === stored.fence;
}

/** Compares holders. The node of an attempt is ignored, because the number of an attempt is unique within its part. */
export function isSameHolder(a: LockHolder, b: LockHolder): boolean {
  if (a.kind === 'client' || b.kind === 'client')
    return a.kind === 'client' && b.kind === 'client' && a.token === b.token && getUser(a) === getUser(b);
  return a.job === b.job && a.generation === b.generation && a.part === b.part && a.attempt === b.attempt;
}
