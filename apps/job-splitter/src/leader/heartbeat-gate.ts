import type { NodeRows } from '@das/api';
import { type ExecutorHeartbeat, limitOffer, limits, listExcess } from '@das/contracts';
import type { Clock } from '@das/kernel';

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

  constructor(
    private readonly clock: Pick<Clock, 'monotonic'>,
    private readonly readRows: () => Promise<NodeRows>,
    private readonly deliver: (heartbeat: ExecutorHeartbeat) => void,
  ) {}

  receive(heartbeat: ExecutorHeartbeat): void {
    if (this.#waiting === undefined && this.#isOutdated(heartbeat)) void this.#read();
    if (this.#rows.has(heartbeat.node)) this.#pass(heartbeat);
    else if (this.#waiting !== undefined && this.#waiting.length < limits.nodesMax) this.#waiting.push(heartbeat);
  }

  #isOutdated(heartbeat: ExecutorHeartbeat): boolean {
    const row = this.#rows.get(heartbeat.node);
    const differs =
      row === undefined || (row.permit && row.id !== heartbeat.id) || listExcess(heartbeat, row).length > 0;
    const ageMs = this.clock.monotonic() - this.#readAt;
    return ageMs >= (differs ? maxAge.differingMs : maxAge.usualMs) + maxAge.perNodeMs * this.#rows.size;
  }

  async #read(): Promise<void> {
    const waiting: ExecutorHeartbeat[] = (this.#waiting = []);
    this.#rows = await this.readRows().catch(() => this.#rows);
    this.#readAt = this.clock.monotonic();
    this.#waiting = undefined;
    for (const heartbeat of waiting) this.#pass(heartbeat);
  }

  #pass(heartbeat: ExecutorHeartbeat): void {
    const row = this.#rows.get(heartbeat.node);
    if (row !== undefined) this.deliver(limitOffer(heartbeat, row));
  }
}
