import { type ExecutorHeartbeat, type NodeRow, limitOffer, limits, listExcess } from '@das/contracts';
import type { Clock, NodeId } from '@das/kernel';
import type { AdmittedHeartbeat } from '@das/scheduler';
import type { NodeRows } from '../cluster/node-views.js';

/** Age at which the list is read again (ms): soon if a heartbeat differs from it, and later in a large cluster. */
const maxAge = { usualMs: 5_000, differingMs: 250, perNodeMs: 2 };

/**
 * Passes on only the heartbeats of listed nodes, within their permits. The scheduler learns of nodes by their heartbeats, so no other node
 * gets work. During an outage of the database, the last list applies.
 */
export class HeartbeatGate {
  #rows: NodeRows = new Map();
  #readAt = Number.NEGATIVE_INFINITY;
  /** During a read: the heartbeats of unknown nodes, which may just have joined. */
  #waiting: ExecutorHeartbeat[] | undefined;
  /** The nodes that were admitted since the start of the last read, which possibly returns their old rows. */
  readonly #changed = new Set<NodeId>();

  constructor(
    private readonly clock: Pick<Clock, 'monotonic'>,
    private readonly readRows: () => Promise<NodeRows>,
    private readonly deliver: (heartbeat: AdmittedHeartbeat) => void,
  ) {}

  receive(heartbeat: ExecutorHeartbeat): void {
    if (this.#waiting === undefined && this.#isOutdated(heartbeat)) void this.#read();
    if (this.#findRow(heartbeat) !== undefined) this.#pass(heartbeat);
    else if (this.#waiting !== undefined && this.#waiting.length < limits.nodesMax) this.#waiting.push(heartbeat);
  }

  /** Discards the row of a node that was admitted again. Its name possibly belongs to another machine now. */
  forget(node: NodeId): void {
    this.#changed.add(node);
    this.#readAt = Number.NEGATIVE_INFINITY;
  }

  #findRow({ node }: ExecutorHeartbeat): NodeRow | undefined {
    return this.#changed.has(node) ? undefined : this.#rows.get(node);
  }

  #isOutdated(heartbeat: ExecutorHeartbeat): boolean {
    const row = this.#findRow(heartbeat);
    const differs =
      row === undefined || (row.permit && row.id !== heartbeat.id) || listExcess(heartbeat, row).length > 0;
    const ageMs = this.clock.monotonic() - this.#readAt;
    return ageMs >= (differs ? maxAge.differingMs : maxAge.usualMs) + maxAge.perNodeMs * this.#rows.size;
  }

  async #read(): Promise<void> {
    const waiting: ExecutorHeartbeat[] = (this.#waiting = []);
    const known = new Map([...this.#rows].filter(([name]) => !this.#changed.has(name)));
    this.#rows = known;
    this.#changed.clear();
    this.#rows = await this.readRows().catch(() => known);
    this.#readAt = this.clock.monotonic();
    this.#waiting = undefined;
    for (const heartbeat of waiting) this.#pass(heartbeat);
  }

  #pass(heartbeat: ExecutorHeartbeat): void {
    const row = this.#findRow(heartbeat);
    if (row === undefined) return;
    // Other jobs would wait for the nodes that a reserved node claims to request.
    const reservation = { isReserved: true, requestsNodes: undefined, requestDelay: undefined };
    this.deliver({ ...limitOffer(heartbeat, row), ...(row.permit?.isReserved === true && reservation) });
  }
}
