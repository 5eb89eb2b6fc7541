import type { Assignment, Pin, RemoteProgress } from '@das/contracts';
import type { NodeId } from '@das/kernel';
import { type LiveAttempt, JobFits, toStoredFit } from '@das/scheduler/core';
import { RemoteScores } from './remote-scores.js';

/** The further facts that the leader knows about each attempt of a workspace job. */
export interface AttemptFacts {
  /** The field `remoteUse` of the assignment. */
  readonly remoteUse: Assignment['remoteUse'];
  /** The attempt is one of the first on its remote node. It waits for files, so its duration is not typical of the items. */
  readonly isFetching: boolean;
  /** The measurements of the latest heartbeat. */
  remoteProgress?: RemoteProgress | undefined;
  /** The attempt has mostly waited for files since the heartbeat before. The first attempts of a remote node begin in this state. */
  waitsForFiles: boolean;
  /** The attempt is on a remote node, and had no slot at its assignment or at the latest heartbeat. */
  isQueued: boolean;
  /** Time of the last request for a take-back. */
  askedBackAt?: number | undefined;
  /** The pace of its commit, if it has one. */
  pace?: number | undefined;
  /** The pin that its part gets when the attempt ends. */
  pin?: Pin | undefined;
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

/** The states of the nodes for a workspace job, and the measurements of its remote nodes. They survive a reload of the job. */
export class WorkspaceFits extends JobFits {
  readonly scores = new RemoteScores();
  readonly #attempts = new WeakMap<LiveAttempt, AttemptFacts>();
  /** True while a node possibly runs the job locally. */
  hasLocalNode = true;
  /** An item has failed because it could not fall back. The same cause would fail more, so no further part is on trial. */
  staysLocal = false;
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

  addAttempt(live: LiveAttempt, facts: AttemptFacts): void {
    this.#attempts.set(live, facts);
  }

  getAttempt(live: LiveAttempt): AttemptFacts {
    return this.#attempts.get(live)!;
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
