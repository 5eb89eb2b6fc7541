import { endlessGraceMs } from '@das/contracts';
import type { JobId, NodeId } from '@das/kernel';
import type { PlanOutbox } from './outbox.js';
import { Table } from './table.js';
import type { LiveAttempt } from './tracked-node.js';

/** Interval at which the request to stop is repeated (ms). It can be lost, or arrive before its assignment. */
const repeatMs = 500;
/** Maximum time for which the end of a job waits for an attempt that still runs, and for one that sends its output (ms). */
const waitMsMax = { running: 10_000, committing: 60_000 };

/** The wait of a job that is about to end, until its nodes have committed the finished items. */
export class JobStop {
  #wait: { readonly sinceMs: number; readonly graceMs: number; readonly repeatAt: number } | undefined;

  get isWaiting(): boolean {
    return this.#wait !== undefined;
  }

  get repeatAt(): number | undefined {
    return this.#wait?.repeatAt;
  }

  /** Waits for these attempts, as far as their time has not expired. Returns those whose nodes must get a request now. */
  waitFor(attempts: readonly LiveAttempt[], graceMs: number, now: number): LiveAttempt[] {
    const before = this.#wait;
    const sinceMs = before === undefined || before.graceMs === endlessGraceMs ? now : before.sinceMs;
    const awaited = attempts.filter(
      ({ committing }) =>
        graceMs === endlessGraceMs || now - sinceMs < waitMsMax[committing ? 'committing' : 'running'],
    );
    if (awaited.length > 0 && before !== undefined && now < before.repeatAt && graceMs >= before.graceMs) return [];
    this.#wait = awaited.length === 0 ? undefined : { sinceMs, graceMs, repeatAt: now + repeatMs };
    return awaited;
  }
}

/** For each ended job, the nodes that have not confirmed yet that they stopped its attempts. */
export class StopConfirmations extends Table<JobId, Set<NodeId>> {
  constructor(private readonly outbox: PlanOutbox) {
    super();
  }

  recordStop(job: JobId, nodes: Set<NodeId>): void {
    if (nodes.size > 0) this.rows.set(job, nodes);
  }

  /** Records that a node runs only these attempts. The clients of a job get a note after its last node. */
  confirm(node: NodeId, running: Iterable<{ readonly job: JobId }>): void {
    if (this.size === 0) return;
    const busy = new Set([...running].map(({ job }) => job));
    for (const [job, nodes] of this.rows) {
      if (busy.has(job) || !nodes.delete(node) || nodes.size > 0) continue;
      this.rows.delete(job);
      this.outbox.notify(job, 'stop confirmed: no node runs a part of this job', {
        annotations: [{ code: 'stopConfirmed' }],
      });
    }
  }
}
