import type { NodeId } from '@das/kernel';
import type { Mono, ElectorState } from '../state.js';

export interface BullyState extends ElectorState {
  /**
   * Nodes that rejected this node as leader, but did not become leader themselves. The value is the time until which this node does not
   * send them the message Election.
   */
  readonly ignored: ReadonlyMap<NodeId, Mono>;
  readonly rounds: number;
  readonly election:
    | { readonly round: string; readonly asked: ReadonlySet<NodeId>; readonly objected: ReadonlySet<NodeId> }
    | undefined;
  /** Time since which this node has been eligible and has followed a leader of lower rank. */
  readonly outranksSince:
    | { readonly leader: NodeId; readonly at: Mono; readonly askedAt: Mono | undefined }
    | undefined;
  /** Higher-ranked nodes that requested the leadership from this node. The value is the time of the request. */
  readonly askers: ReadonlyMap<NodeId, Mono>;
}

export type BullyMessage =
  | {
      readonly kind: 'election';
      readonly from: NodeId;
      readonly round: string;
      /** The sender is unhealthy or has often lost the leadership, so every node outranks it. */
      readonly yields?: boolean | undefined;
      /** Requests the leadership from a leader that the sender outranks. */
      readonly preempt?: boolean | undefined;
    }
  | {
      readonly kind: 'ok';
      readonly from: NodeId;
      readonly round: string;
      readonly leader?: { readonly node: NodeId; readonly term: number } | undefined;
    };
