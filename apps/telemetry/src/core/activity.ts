import { type Alert, type Change, type ExecutorHeartbeat, type StepDownReason, stepDownReasons } from '@das/contracts';
import type { EpochMs, NodeId } from '@das/kernel';

/** Time without heartbeats after which a node counts as unavailable (ms). The scheduler uses the same time. */
export const silentMsMax = 3_000;
export const changesMax = 50;
/** A node that has left or failed is forgotten after this time (ms). If it returns later, it counts as new. */
const nodeAgeMsMax = 86_400_000;

interface KnownNode {
  seenAt: EpochMs;
  /** Time at which the node last joined or returned (ms since 1970). */
  readonly availableAt: number;
  /** Undefined if this service has received no heartbeat of the node. */
  readonly attempts: number | undefined;
  /** Whether the last heartbeat came from an executor that stops, and has returned all its attempts. */
  readonly hasFinished?: boolean;
  state: 'available' | 'unavailable' | 'left';
  /** If the node is unavailable, a text about its failure for users. */
  loss: string;
}

export interface UnavailableNode {
  readonly node: NodeId;
  readonly since: EpochMs;
  readonly text: string;
}

/**
 * Records when nodes join, fail, return or leave, and when the leader changes. The records are only in memory. After a restart of this
 * service, they contain only the start of each running node, because the heartbeats contain this time.
 */
export class Activity {
  readonly #nodes = new Map<NodeId, KnownNode>();
  #changes: Change[] = [];
  #leader: NodeId | undefined;
  #term = 0;
  /** Set if the leader of `#term` has resigned. */
  #resignation: string | undefined;

  recordHeartbeat(heartbeat: ExecutorHeartbeat, now: EpochMs): void {
    const { node, slots, attempts, machine, draining } = heartbeat;
    const hasFinished = draining && attempts.length === 0;
    const known = this.#nodes.get(node);
    const isNew =
      known === undefined || known.state === 'left' || (known.state === 'available' && known.attempts === undefined);
    const isBack = known?.state === 'unavailable';
    const at = isNew ? now - (machine?.upMs ?? 0) : isBack ? now : known.availableAt;
    this.#nodes.set(node, {
      seenAt: now,
      availableAt: at,
      attempts: attempts.length,
      hasFinished,
      state: 'available',
      loss: '',
    });
    if (isNew || isBack)
      this.#add({ at, kind: 'good', what: `${node} ${isNew ? 'joined' : 'is back'}`, more: countSlots(slots) });
  }

  /** Records that a node leaves the cluster. It has announced this, so it does not count as unavailable. */
  recordLeft(node: NodeId, now: EpochMs): void {
    const known = this.#nodes.get(node);
    if (known === undefined || known.state === 'left') return;
    known.state = 'left';
    this.#add({ at: now, kind: 'note', what: `${node} left`, more: 'it was stopped in order' });
  }

  recordLeader(leader: NodeId, term: number, now: EpochMs): void {
    if (term <= this.#term) return;
    const before = this.#explainChange(leader);
    this.#resignation = undefined;
    this.#term = term;
    this.#leader = leader;
    this.#add({ at: now, kind: 'note', what: `${leader} leads`, more: `term ${term}${before}` });
  }

  recordResignation(term: number, reason: StepDownReason | undefined): void {
    if (term === this.#term) this.#resignation = `resigned${reason ? `, because ${stepDownReasons[reason]}` : ''}`;
  }

  #explainChange(leader: NodeId): string {
    if (this.#leader === undefined) return '';
    if (this.#resignation !== undefined) return `; ${this.#leader} ${this.#resignation}`;
    return this.#leader === leader
      ? '; it was restarted or disconnected'
      : `; the nodes lost contact with ${this.#leader}`;
  }

  /**
   * Finds nodes that became silent. A disconnected service receives no heartbeats. So after this service has connected again, it waits for
   * one full timeout before it declares a node unavailable.
   */
  check(now: EpochMs, isConnected: boolean): void {
    for (const [node, known] of this.#nodes) {
      if (!isConnected && known.state === 'available') known.seenAt = now;
      const silentMs = now - known.seenAt;
      if (known.state === 'available' && silentMs > silentMsMax) {
        // Gossip does not announce the departure of a node without a membership service.
        if (known.hasFinished) this.recordLeft(node, known.seenAt);
        else this.#addLoss(node, known);
      }
      if (known.state !== 'available' && silentMs > nodeAgeMsMax) this.#nodes.delete(node);
    }
  }

  /** Returns the newest changes first. */
  listChanges(): Change[] {
    return [...this.#changes];
  }

  listUnavailable(): UnavailableNode[] {
    return [...this.#nodes].flatMap(([node, { state, seenAt, loss }]) =>
      state === 'unavailable' ? [{ node, since: seenAt, text: loss }] : [],
    );
  }

  /**
   * Returns the alerts as people see them, the active ones first. The alert of a node that is back counts as ended, because it would
   * contradict the list of changes. Internally it lasts longer, so that a node that comes and goes causes only one notification.
   */
  endReturned(alerts: readonly Alert[]): Alert[] {
    const shown = alerts.map((alert) => {
      const known = alert.code === 'NODE_UNAVAILABLE' && alert.node ? this.#nodes.get(alert.node) : undefined;
      const isBack = known?.state === 'available' && known.availableAt > alert.since;
      return isBack && alert.until === undefined ? { ...alert, until: known.availableAt } : alert;
    });
    return shown.sort((one, other) => Number(one.until !== undefined) - Number(other.until !== undefined));
  }

  /** Adds a node that was lost before this service started, unless this service has already received a heartbeat of that node. */
  restoreUnavailable({ node, since, text }: UnavailableNode): void {
    if (this.#nodes.has(node)) return;
    this.#nodes.set(node, { seenAt: since, availableAt: 0, attempts: 0, state: 'unavailable', loss: text });
  }

  /** Adds a node that should send heartbeats. It becomes unavailable if none arrives. */
  expect(node: NodeId, now: EpochMs): void {
    if (!this.#nodes.has(node))
      this.#nodes.set(node, { seenAt: now, availableAt: 0, attempts: undefined, state: 'available', loss: '' });
  }

  /** Forgets a node that was removed from the cluster, so that its alert is resolved. */
  forget(node: NodeId): void {
    this.#nodes.delete(node);
  }

  /** Forgets all nodes and changes. */
  clear(): void {
    this.#nodes.clear();
    this.#changes = [];
  }

  #addLoss(node: NodeId, known: KnownNode): void {
    known.state = 'unavailable';
    const moved = known.attempts === 0 ? 'no part ran on it' : `${moveParts(known.attempts)} to other nodes`;
    known.loss = `${node} does not respond; ${moved}`;
    this.#add({ at: known.seenAt, kind: 'bad', what: `${node} does not respond`, more: moved });
  }

  #add(change: Change): void {
    const sorted = [change, ...this.#changes].sort((one, other) => other.at - one.at);
    this.#changes = sorted.slice(0, changesMax);
  }
}

const moveParts = (parts: number | undefined): string =>
  parts === 1 ? 'its part moves' : `its ${parts === undefined ? '' : `${parts} `}parts move`;
const countSlots = (slots: number): string => `it has ${slots} ${slots === 1 ? 'slot' : 'slots'}`;
