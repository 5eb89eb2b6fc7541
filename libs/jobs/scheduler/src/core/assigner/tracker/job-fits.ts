import type { Assignment, Cause } from '@das/contracts';
import type { NodeId } from '@das/kernel';
import { RemoteScores } from './remote-scores.js';
import { type Fit, toStoredFit, untried } from './fit-transitions.js';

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
    | 'failUnsuitable'
    | 'failWorkspace';
  readonly refusals: readonly Refusal[];
  /** The unavailable nodes that can probably run the job. */
  readonly away: readonly NodeId[];
  /** Time since which no node is suitable. */
  readonly since?: number | undefined;
  /** End of the wait. Omitted if it has no limit. */
  readonly until?: number;
}

/** The expected course of a job without its remote nodes. */
export interface RemoteBenefitEstimate {
  /** Time after which the local slots would have finished the waiting items (ms). */
  readonly leftMs: number;
  /** Limit of `wastedMs`. */
  readonly wasteMsMax: number;
  /** The job is long enough for a remote node that must fetch its software. */
  readonly hasBacklog: boolean;
  /** It has a backlog, and earlier remote nodes have not wasted too much. */
  readonly wantsColdNode: boolean;
  /** One more node may begin to fetch. */
  readonly admitsColdNode: boolean;
}

/** The states of the nodes for one job. They survive a reload of the job. */
export class JobFits {
  /** The nodes that are local. They have their own set, so that a plan never walks them. */
  readonly localNodes = new Set<NodeId>();
  /** The nodes that are neither untried nor local. */
  readonly limited = new Map<NodeId, Fit>();
  /** Why each node has not run items. No decision reads this. */
  readonly causes = new Map<NodeId, readonly Cause[]>();
  readonly scores = new RemoteScores();
  verdict: Verdict | undefined;
  /** Last time at which an attempt is known to have run, or at which this leader has loaded a job that has run. */
  ranAt: number | undefined;
  /** Number of nodes of an allocator that have refused the job since `ranAt`. */
  newRefusals = 0;
  /** True while a node possibly runs the job locally. */
  hasLocalNode = true;
  /** Time since which a part waits for a slot. */
  waitingSince: number | undefined;
  /** True if all parts that wait must run locally. */
  hasOnlyPinnedWork = false;
  /** Time at which a part has last started locally. */
  placedAt = Number.NEGATIVE_INFINITY;
  /** CPU time that the submitter has spent on cold remote nodes whose parts were taken back (ms). */
  wastedMs = 0;
  remoteBenefit: RemoteBenefitEstimate = {
    leftMs: 0,
    wasteMsMax: 0,
    hasBacklog: false,
    wantsColdNode: false,
    admitsColdNode: true,
  };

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

  /** Returns whether the node is known to have no real files. That stays true during a pause, and after it has left. */
  isRemote(node: NodeId): boolean {
    const { kind } = toStoredFit(this.get(node));
    return kind !== 'untried' && kind !== 'local';
  }

  /** Returns whether the node runs the job remotely, and has not committed a part yet. */
  isFetching(node: NodeId): boolean {
    return this.isRemote(node) && toStoredFit(this.get(node)).kind !== 'warmRemote';
  }

  /** Returns the field of an assignment with the exit codes that need no local run. */
  describeTrial(node: NodeId): Pick<Assignment, 'confirmedCodes'> {
    const confirmedCodes = this.scores.listConfirmedCodes(node);
    return confirmedCodes.length === 0 ? {} : { confirmedCodes };
  }

  /** While a node is local, a remote node is on trial: whatever it cannot finish runs locally. Otherwise, its failures count. */
  getRemoteUse(node: NodeId): Assignment['remoteUse'] {
    return this.isRemote(node) ? (this.hasLocalNode ? 'trial' : 'final') : undefined;
  }
}
