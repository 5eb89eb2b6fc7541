import type { Assignment, PartKind } from '@das/contracts';
import type { NodeId, PartId } from '@das/kernel';
import type { TrackedNode } from './tracked-node.js';

/** Time for which items must have waited for a slot before a node begins to fetch a copy (ms). So a short job sends no files. */
export const copyDelayMs = 2_000;

/** `unused`: the node has had no part on a copy yet. `fetching`: it has committed none, so its items are slow. `warm`: it has. */
type CopyStage = 'unused' | 'fetching' | 'warm';

/** A failure on a copy. Its items run again in place, which shows whether the node or the item is the cause. */
export interface Suspicion {
  readonly node: NodeId;
  readonly message: string;
  /** Number of open parts that contain these items. */
  parts: number;
}

/** The properties of a part that decide whether it may run on a copy. */
interface NamedPart {
  readonly part: PartId;
  readonly kind: PartKind;
  readonly tries: number;
}

type SizedNode = Pick<TrackedNode, 'node' | 'slots'>;

/** The state of the nodes that can run one job only on a copy. `conditions/copies.ts` has the rules that change it. */
export class Copying {
  readonly nodes = new Map<NodeId, CopyStage>();
  /** The open parts that have started in place, or that a copy has given up. */
  readonly pinned = new Map<PartId, Suspicion | undefined>();
  /** The undecided suspicions of each node. */
  readonly suspicions = new Map<NodeId, Set<Suspicion>>();
  /** True while a node possibly runs the job in place. */
  hasNodeInPlace = true;
  /** Time since which a part of the job waits for a slot. */
  waitingSince: number | undefined;
  /** True if all parts that wait must run in place. */
  hasOnlyPinnedWork = false;

  /** Returns whether a part may run on a copy although a node is in place. Steps and retried items may not. */
  isPortable({ part, kind, tries }: NamedPart): boolean {
    return kind === 'map' && tries === 0 && !this.pinned.has(part);
  }

  /** Returns whether the node runs the job on a copy, and has not committed a part yet. */
  isFetching(node: NodeId): boolean {
    return (this.nodes.get(node) ?? 'warm') !== 'warm';
  }

  /** Records that the node gets a part now, and returns `copy` for the assignment. */
  assign(node: NodeId): Assignment['copy'] {
    if (!this.nodes.has(node)) return undefined;
    if (this.isFetching(node)) this.nodes.set(node, 'fetching');
    return this.hasNodeInPlace ? 'trial' : 'final';
  }

  /** Keeps a part in place while a node is in place. */
  pin(part: PartId): void {
    if (!this.pinned.has(part)) this.pinned.set(part, undefined);
  }

  /** Passes the place of a part on to its children, if the report of its commit is missing. Its suspicion then has no result. */
  replacePart(part: PartId, children: readonly NamedPart[]): void {
    const suspicion = this.pinned.get(part);
    if (children.some((child) => child.part === part) || !this.pinned.delete(part)) return;
    for (const child of children) this.pin(child.part);
    if (suspicion !== undefined) this.suspicions.get(suspicion.node)?.delete(suspicion);
  }

  /** Discards the data about parts, because a new generation uses their IDs for other items. */
  forgetParts(): void {
    this.pinned.clear();
    this.suspicions.clear();
  }

  /** Returns whether the node gets only portable parts. */
  isOnTrial(node: NodeId): boolean {
    return this.hasNodeInPlace && this.nodes.has(node);
  }

  /** Returns whether the rules for copies let the node run a part that has waited long enough. */
  permits(node: SizedNode, part: NamedPart): boolean {
    return !this.isOnTrial(node.node) || (this.isPortable(part) && !this.#isSuspended(node));
  }

  /** Returns whether the rules for copies let the node receive one of the waiting parts now. */
  admits(node: SizedNode, now: number): boolean {
    if (!this.isOnTrial(node.node)) return true;
    if (this.hasOnlyPinnedWork || this.#isSuspended(node)) return false;
    return this.nodes.get(node.node) !== 'unused' || now >= (this.waitingSince ?? now) + copyDelayMs;
  }

  /** Returns whether the node has a suspicion for each slot. A node that fails every item would otherwise pin all parts of the job. */
  #isSuspended({ node, slots }: SizedNode): boolean {
    return (this.suspicions.get(node)?.size ?? 0) >= slots;
  }
}
