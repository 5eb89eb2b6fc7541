import type { Cause, Failure, Waiting } from '@das/contracts';
import type { NodeId } from '@das/kernel';
import { type Fit, untried } from './fit-transitions.js';

export type Refusal = { readonly node: NodeId } & Pick<Extract<Fit, { reason: unknown }>, 'kind' | 'reason'>;

/** What happens to a job that no available node can run. */
export interface Verdict {
  /** `awaitSuitable` and `failUnsuitable` apply to all jobs: the suitable nodes refuse, or there are none. */
  readonly kind:
    | 'awaitNewNodes'
    | 'awaitHeartbeats'
    | 'awaitHosts'
    | 'awaitReturn'
    | 'awaitSuitable'
    | 'failUnsuitable';
  readonly refusals: readonly Refusal[];
  /** The unavailable nodes that can probably run the job. */
  readonly away: readonly NodeId[];
  /** Time since which no node is suitable. */
  readonly since?: number | undefined;
  /** End of the wait. Omitted if it has no limit. */
  readonly until?: number;
  /** The extension of a job words its own verdicts. */
  readonly waiting?: Waiting;
  readonly failure?: Failure;
}

/** The states of the nodes for one job. They survive a reload of the job. */
export class JobFits {
  /** The nodes that are local. They have their own set, so that a plan never walks them. */
  readonly localNodes = new Set<NodeId>();
  /** The nodes that are neither untried nor local. */
  readonly limited = new Map<NodeId, Fit>();
  /** Why each node has not run items. No decision reads this. */
  readonly causes = new Map<NodeId, readonly Cause[]>();
  verdict: Verdict | undefined;
  /** Last time at which an attempt is known to have run, or at which this leader has loaded a job that has run. */
  ranAt: number | undefined;
  /** Number of nodes of an allocator that have refused the job since `ranAt`. */
  newRefusals = 0;
  /** Time since which a part waits for a slot. */
  waitingSince: number | undefined;

  get(node: NodeId): Fit {
    return this.limited.get(node) ?? (this.localNodes.has(node) ? { kind: 'local' } : untried);
  }

  set(node: NodeId, fit: Fit): void {
    if (fit.kind === 'local') this.localNodes.add(node);
    else this.localNodes.delete(node);
    if (fit.kind === 'local' || fit.kind === 'untried') this.limited.delete(node);
    else this.limited.set(node, fit);
  }

  /** An attempt has run, so earlier refusals of new nodes no longer count. */
  recordRun(now: number): void {
    this.ranAt = now;
    this.newRefusals = 0;
  }
}
