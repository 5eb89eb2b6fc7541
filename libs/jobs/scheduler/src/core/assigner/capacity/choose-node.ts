import { getOpenInput } from '@das/contracts';
import type { NodeId } from '@das/kernel';
import { countFreeGpus, getCapacityStatus } from '../conditions/room.js';
import { canAssign } from '../fit/admission.js';
import { isHeld } from '../tracker/fit-transitions.js';
import { countFree, hasRoom, type TrackedNode } from '../tracker/tracked-node.js';
import { countAttemptSlots, findPartPlace } from '../slots.js';
import type { AssignerState } from '../state.js';
import type { TrackedJob } from '../tracker/tracked-job.js';
import type { TrackedPart } from '../tracker/job-parts.js';
import { PinnedSlots } from './pinned-slots.js';

/**
 * A plan that has used this many nodes fills each further node before it takes the next. Each node costs a request, so the start of a large
 * job would otherwise need about one request for each slot.
 */
const spreadNodesMax = 32;

/** Chooses the nodes for the parts of one plan. */
export class NodeChooser {
  /** Nodes whose free slots, or whose free GPUs, are kept for an attempt that waits for them. */
  readonly #reserved = new Set<TrackedNode>();
  readonly #withoutGpus = new Set<TrackedNode>();
  readonly #used = new Set<TrackedNode>();
  readonly #pinned = new Map<TrackedNode, PinnedSlots>();
  /** Number of reserved nodes that have no pinned slot, and so take no work at all. */
  #closed = 0;
  #last: TrackedNode | undefined;

  constructor(
    private readonly state: AssignerState,
    private readonly now: number,
  ) {}

  get hasRoom(): boolean {
    return this.state.nodes.rooms.countWithRoom() > this.#closed;
  }

  isReserved(node: TrackedNode): boolean {
    return this.#reserved.has(node);
  }

  /** Returns the reserved nodes on which waiting is futile, because all their slots are pinned. */
  listPinned(): TrackedNode[] {
    return [...this.#reserved].filter((node) => this.#findPinned(node).count >= node.slots);
  }

  /** Returns the best node on which a part of the job can start now. */
  choose(job: TrackedJob, part: TrackedPart | undefined): TrackedNode | undefined {
    this.#last = findBestNode(this.#listCandidates(job, part), job, part);
    if (this.#last !== undefined) this.#used.add(this.#last);
    return this.#last;
  }

  /**
   * Keeps the free slots of one node for a part that fits nowhere, and returns true. If slots would not help, keeps the free GPUs of one
   * node. The node that lacks the least is chosen. It gets no other work, so the next plan chooses it again, or a node that lacks less.
   */
  reserve(job: TrackedJob, part: TrackedPart | undefined): boolean {
    const nodes = this.#listCandidates(job, part);
    const short = nodes.filter((node) => getCapacityStatus(node, job, part) === 'full');
    const forSlots = findLeast(short, (node) => countAttemptSlots(job, node, part) - countFree(node));
    const forGpus = usesGpus(job) ? findLeast(nodes, (node) => -countFreeGpus(node)) : undefined;
    if (forSlots !== undefined) this.#addReserved(forSlots);
    else if (forGpus !== undefined) this.#withoutGpus.add(forGpus);
    return forSlots !== undefined;
  }

  #addReserved(node: TrackedNode): void {
    this.#reserved.add(node);
    if (this.#findPinned(node).count === 0) this.#closed += 1;
  }

  #findPinned(node: TrackedNode): PinnedSlots {
    return this.#pinned.getOrInsertComputed(node, () => new PinnedSlots(node, this.now));
  }

  #listCandidates(job: TrackedJob, part: TrackedPart | undefined): TrackedNode[] {
    const { state, now } = this;
    const isOpen = (node: TrackedNode): boolean =>
      !this.#reserved.has(node) || this.#findPinned(node).hasRoomFor(findPartPlace(job, part));
    const isUsable = (node: TrackedNode): boolean =>
      isOpen(node) && canAssign(job, node, now) && !(usesGpus(job) && this.#withoutGpus.has(node));
    const isGood = (node: TrackedNode): boolean =>
      isUsable(node) &&
      getCapacityStatus(node, job, part) === 'fits' &&
      !isHeld(job.fits.get(node.node)) &&
      part?.avoid !== node.node;
    const last = this.#used.size >= spreadNodesMax && !isStep(part) ? this.#last : undefined;
    if (last !== undefined && hasRoom(last) && isGood(last)) return [last];
    const nodes = state.nodes.rooms.listBest(isGood);
    for (const name of [job.record.spec.contact, ...listPreferred(job)]) {
      const node = state.nodes.get(name);
      if (node !== undefined && hasRoom(node)) nodes.push(node);
    }
    return nodes.filter(isUsable);
  }
}

const listPreferred = ({ extension }: TrackedJob): readonly NodeId[] => extension?.listPreferred() ?? [];

const findLeast = (nodes: readonly TrackedNode[], count: (node: TrackedNode) => number): TrackedNode | undefined =>
  nodes.toSorted((one, other) => count(one) - count(other) || one.order - other.order)[0];

const usesGpus = ({ record }: TrackedJob): boolean => (record.spec.options.gpus ?? 0) > 0;
const isStep = (part: TrackedPart | undefined): boolean =>
  part !== undefined && part.kind !== 'map' && part.kind !== 'reduce';

/**
 * Returns the best node for a part. A step runs on the contact node if possible. A retry avoids the node of the last failure if possible.
 * In all other cases, the node with the largest share of free slots is best.
 */
function findBestNode(
  nodes: readonly TrackedNode[],
  job: TrackedJob,
  part: TrackedPart | undefined,
): TrackedNode | undefined {
  let best: TrackedNode | undefined;
  let bestScore = Number.NEGATIVE_INFINITY;
  for (const node of nodes) {
    if (getCapacityStatus(node, job, part) !== 'fits') continue;
    let score = countFree(node) / node.slots;
    if (listPreferred(job).includes(node.node)) score += 1;
    // A node that rejected the job receives a part only if no other node has a free slot.
    if (isHeld(job.fits.get(node.node)) || job.extension?.describeNode(node.node).isLastChoice) score -= 1;
    else if (isStep(part) && node.node === job.record.spec.contact) score += 1_000;
    // If nodes are equal, an open job uses its contact node. That node can then start single items without the leader.
    else if (getOpenInput(job.record.spec) && node.node === job.record.spec.contact) score += 0.001;
    if (part?.avoid === node.node) score -= 1_000;
    if (score > bestScore || (score === bestScore && node.order < (best?.order ?? 0))) {
      best = node;
      bestScore = score;
    }
  }
  return best;
}
