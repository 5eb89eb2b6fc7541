import { effectsSilenceMs, limits, sshLabel, type HostReport } from '@das/contracts';
import { type NodeId, deleteOldest } from '@das/kernel';
import type { NodeTable } from './node-table.js';
import type { TrackedNode } from './tracked-node.js';

/** A report that a node is lost. */
export interface LossReport {
  readonly node: NodeId;
  readonly reason: string;
  /** True if the report may be wrong or outdated. For example, gossip can declare a busy node dead. */
  readonly isUnconfirmed?: boolean;
}

interface Loss {
  readonly reason: string;
  readonly at: number;
  /** The start of the silence that led to the loss, if the node was known. */
  readonly silentSince?: number | undefined;
  readonly isReserved?: boolean | undefined;
}

/** A heartbeat outweighs a report of gossip for this time (ms). The next heartbeat is due after one second. */
const heartbeatTrustMs = 1_500;
/** A save or a tick that takes this long shows that the leader or the store is overloaded (ms). */
const slowMs = 1_000;
/** Pause between two searches for silent nodes, for each node (ms). A large cluster has hundreds of ticks per second. */
const checkMsPerNode = 0.1;
/**
 * A heartbeat is late after `lateMs`. Late heartbeats show a backlog only in a cluster of at least `nodesMin` nodes, and only for `timeouts`
 * times the timeout. After that, most nodes have really failed.
 */
const backlog = { lateMs: 1_250, nodesMin: 16, timeouts: 5 };

/** Returns the silence that the node may keep, given the limit for ordinary nodes (ms). Wi-Fi pauses an SSH host for many seconds. */
const getSilenceMsMax = ({ labelled }: TrackedNode, usualMs: number): number =>
  labelled.labels['via'] === sshLabel.via ? Math.max(usualMs, effectsSilenceMs) : usualMs;

/** Returns whether a recent heartbeat contradicts the report. */
export function isContradicted(nodes: NodeTable, { node, isUnconfirmed }: LossReport, now: number): boolean {
  const tracked = isUnconfirmed === true ? nodes.get(node) : undefined;
  return (
    tracked !== undefined &&
    tracked.epoch !== '' &&
    now - tracked.reports.lastReceivedAt <= getSilenceMsMax(tracked, heartbeatTrustMs)
  );
}

/** Decides which nodes are lost. Missing heartbeats count only if this leader could have received them. */
export class FailureDetector {
  readonly #lost = new Map<NodeId, Loss>();
  /** Lost nodes that have not sent a heartbeat since their loss. An attempt on such a node ends as soon as it is loaded. */
  readonly lost: ReadonlyMap<NodeId, Loss> = this.#lost;
  readonly #hostReports = new Map<NodeId, HostReport>();
  /** The latest report of the supervisor of each node that has sent no heartbeat since. */
  readonly hostReports: ReadonlyMap<NodeId, HostReport> = this.#hostReports;
  connected = true;
  /** No node is considered lost before this time. Set after an election, a reconnect or a pause of this process. */
  graceUntil: number;
  /** Time by which heartbeats are possibly late, because the leader has a backlog (ms). */
  lagMs = 0;
  /** Duration of the slowest save since the last tick (ms). It is 0 if none was slow. */
  #slowestSaveMs = 0;
  /** Time before which no tick looks for silent nodes. */
  #checkAt = Number.NEGATIVE_INFINITY;
  /** Time of the last heartbeat of each executor without slots. */
  readonly #slotless = new Map<NodeId, number>();

  constructor(
    private readonly lostMs: number,
    public lastTick: number,
  ) {
    this.graceUntil = lastTick + lostMs;
  }

  setConnected(isConnected: boolean, now: number): void {
    this.connected = isConnected;
    if (isConnected) this.#grantTimeout(now);
  }

  /** Records how long a save took. Its reply waits behind all messages that the leader has not read yet, so this measures the backlog too. */
  recordSave(ms: number): void {
    if (ms > slowMs) this.#slowestSaveMs = Math.max(this.#slowestSaveMs, ms);
  }

  /** Records why and when a node was lost. After several reports, the times of the first one count. */
  recordLoss(node: NodeId, loss: Loss): void {
    const { at, silentSince, isReserved } = this.#lost.get(node) ?? loss;
    this.#lost.delete(node);
    const merged = { reason: loss.reason, at, silentSince, isReserved: loss.isReserved ?? isReserved };
    deleteOldest(this.#lost.set(node, merged), limits.nodesMax);
  }

  /** A silence counts only since this leader could have received a heartbeat. */
  findSilenceStart({ reports }: TrackedNode): number {
    return Math.max(reports.lastReceivedAt, this.graceUntil - this.lostMs);
  }

  /** Returns whether the supervisor of the node has seen its process end. */
  hasDied(node: NodeId): boolean {
    return this.#hostReports.get(node)?.state === 'died';
  }

  recordHostReport(node: NodeId, report: HostReport): void {
    deleteOldest(this.#hostReports.set(node, report), limits.nodesMax);
  }

  recordHeartbeat(node: NodeId): void {
    this.#hostReports.delete(node);
    this.#lost.delete(node);
  }

  recordSlotless(node: NodeId, now: number): void {
    deleteOldest(this.#slotless.set(node, now), limits.nodesMax);
  }

  hasSlotlessHeartbeat(node: NodeId, now: number): boolean {
    return now - (this.#slotless.get(node) ?? -Infinity) <= this.lostMs;
  }

  /** Handles a tick. `now` is the time at which its timer fired. The call can be later, because ticks wait while a plan is being saved. */
  findSilent(nodes: NodeTable, now: number): LossReport[] {
    const gapMs = now - this.lastTick;
    this.lagMs = Math.max(this.#slowestSaveMs, this.lagMs - Math.max(0, gapMs));
    this.lastTick = now;
    this.#slowestSaveMs = 0;
    // After a late tick, this process was paused or had no CPU time, so it possibly missed heartbeats.
    if (gapMs > slowMs) this.#grantTimeout(now);
    if (!this.connected || gapMs > slowMs || now < this.#checkAt) return [];
    this.#checkAt = now + checkMsPerNode * nodes.size;
    if (this.#hasBacklog(nodes, now)) {
      this.#grantTimeout(now);
      this.lagMs = Math.max(this.lagMs, this.lostMs);
    }
    return [...nodes.values()].flatMap((tracked) => {
      const { node } = tracked;
      const { lastReceivedAt, suspectedLoss } = tracked.reports;
      const silentMs = now - lastReceivedAt;
      if (suspectedLoss !== undefined && silentMs > getSilenceMsMax(tracked, heartbeatTrustMs))
        return { node, reason: suspectedLoss };
      if (silentMs <= getSilenceMsMax(tracked, this.lostMs) || now < this.graceUntil) return [];
      return { node, reason: `no heartbeat for ${Math.round(silentMs / 1_000)} s` };
    });
  }

  /** Gives all nodes one full timeout for their next heartbeat. */
  #grantTimeout(now: number): void {
    this.graceUntil = Math.max(this.graceUntil, now + this.lostMs);
  }

  /** Returns whether the heartbeats of most nodes are late. The likely cause is that the leader has not read them yet. */
  #hasBacklog(nodes: NodeTable, now: number): boolean {
    const isLate = ({ reports: { lastReceivedAt } }: TrackedNode): boolean =>
      now - lastReceivedAt > backlog.lateMs && now - lastReceivedAt < backlog.timeouts * this.lostMs;
    return nodes.size >= backlog.nodesMin && [...nodes.values()].filter(isLate).length > nodes.size / 2;
  }
}
