import { type ExecutorHeartbeat, type NodeStatus, completeHeartbeat, limits } from '@das/contracts';
import type { NodeId } from '@das/kernel';
import type { NodeAttempts } from './running-attempts.js';

/** Time after which a node without heartbeats is no longer reported (ms). */
export const heartbeatAgeMsMax = 60_000;
/** Maximum number of nodes whose heartbeats are kept. If there are more, the node with the oldest heartbeat is removed. */
export const { nodesMax } = limits;

/** The latest heartbeat of each executor. `now` is always monotonic time (ms). */
export class LatestHeartbeats {
  /** In the order of arrival, oldest first. */
  readonly #heartbeats = new Map<NodeId, { readonly heartbeat: ExecutorHeartbeat; readonly at: number }>();

  /** Returns the heartbeat with all attempts of its node. Call it before {@link recordHeartbeat}. */
  complete(received: ExecutorHeartbeat, now: number): ExecutorHeartbeat {
    const previous = this.#heartbeats.get(received.node);
    return completeHeartbeat(received, previous?.heartbeat, now - (previous?.at ?? now));
  }

  /** Returns the time since the previous heartbeat of the same executor (ms), if there was one. */
  recordHeartbeat(heartbeat: ExecutorHeartbeat, now: number): number | undefined {
    const previous = this.#heartbeats.get(heartbeat.node);
    this.#heartbeats.delete(heartbeat.node);
    this.#heartbeats.set(heartbeat.node, { heartbeat, at: now });
    this.#removeExpired(now);
    return previous?.heartbeat.epoch === heartbeat.epoch ? now - previous.at : undefined;
  }

  listStatus(now: number): NodeStatus[] {
    this.#removeExpired(now);
    const nodes = [...this.#heartbeats.values()].map(({ heartbeat, at }) => toStatus(heartbeat, now - at));
    return nodes.sort((a, b) => (a.node < b.node ? -1 : 1));
  }

  listAttempts(now: number): NodeAttempts[] {
    return [...this.#heartbeats].map(([node, { heartbeat, at }]) => ({
      node,
      ageMs: now - at,
      attempts: heartbeat.attempts,
    }));
  }

  keepOnly(kept: NodeId): void {
    for (const node of this.#heartbeats.keys()) if (node !== kept) this.#heartbeats.delete(node);
  }

  #removeExpired(now: number): void {
    for (const [node, { at }] of this.#heartbeats) {
      if (now - at <= heartbeatAgeMsMax && this.#heartbeats.size <= nodesMax) return;
      this.#heartbeats.delete(node);
    }
  }
}

function toStatus({ epoch: _, sequence: _sequence, attempts, ...own }: ExecutorHeartbeat, agoMs: number): NodeStatus {
  const count = (phase: string): number => attempts.filter((attempt) => attempt.phase === phase).length;
  // An attempt with several slots counts once for each of them. With --jobs, it can also have a fraction of one.
  const shares = new Map<string, number>();
  for (const { job, phase, slots = 1 } of attempts)
    if (phase === 'running') shares.set(job, (shares.get(job) ?? 0) + Math.min(slots, own.slots));
  const jobSlots = Object.fromEntries([...shares].map(([job, slots]) => [job, Math.ceil(slots)]));
  const running = Math.ceil([...shares.values()].reduce((sum, slots) => sum + slots, 0));
  const load = { running, queued: count('queued'), committing: count('committing') };
  return { ...own, ...load, agoMs, ...(running > 0 && { jobSlots }) };
}
