import { type ExecutorHeartbeat, type Place, confinesWorkers, toAttemptKey, toLabelledNode } from '@das/contracts';
import type { NodeId } from '@das/kernel';
import { NodeQueue } from './node-queue.js';
import { Table } from './table.js';
import { type LiveAttempt, type NodeCapacity, TrackedNode } from './tracked-node.js';

/** The nodes with slots or attempts, and the values that follow from them. */
export class NodeTable extends Table<NodeId, TrackedNode> {
  readonly rooms = new NodeQueue();
  /** Number of live attempts of all jobs. */
  liveAttempts = 0;
  /** Results of {@link countOnce}. They are discarded when the capacity of a node changes. */
  sums = new WeakMap<object, number>();
  #added = 0;

  /** Number of slots on the nodes that take work. */
  get slots(): number {
    return this.countOnce(this, ({ slots }) => slots);
  }

  /** Returns the node. Adds it if it is unknown. */
  track(name: NodeId, now: number): TrackedNode {
    const known = this.get(name);
    if (known !== undefined) return known;
    // A new node starts with the highest level of all nodes, see `GroupedQueue`. Otherwise, a job that waited for this node could get all
    // of its slots for a long time.
    const highest = Math.max(0, ...[...this.values()].map(({ level }) => level));
    const node = new TrackedNode(name, this.#added++, highest, now);
    this.rows.set(name, node);
    return node;
  }

  remove(node: TrackedNode): void {
    this.rows.delete(node.node);
    this.rooms.delete(node);
  }

  /** Stores what a node reports about itself. The sums also read its options and labels, but these change only with the epoch. */
  describe(node: TrackedNode, heartbeat: ExecutorHeartbeat): void {
    const { epoch, slots, gpus = 0, workerMemoryBytes, draining, drained = false } = heartbeat;
    this.setCapacity(node, { epoch, slots, gpus, workerMemoryBytes, draining, drained });
    node.newOptions = heartbeat.newOptions;
    node.isConfined = heartbeat.sandbox && confinesWorkers(heartbeat);
    node.labelled = toLabelledNode(heartbeat.node, heartbeat.id, heartbeat.labels);
  }

  setCapacity(node: TrackedNode, capacity: Partial<NodeCapacity>): void {
    if (Object.entries(capacity).every(([name, value]) => node[name as keyof NodeCapacity] === value)) return;
    Object.assign(node, capacity);
    this.sums = new WeakMap();
    this.rooms.markChanged(node);
  }

  addAttempt(node: TrackedNode, live: LiveAttempt): void {
    node.live.set(toAttemptKey(live.ref), live);
    this.rooms.markChanged(node);
    this.liveAttempts += 1;
  }

  setCommitting(live: LiveAttempt, isCommitting: boolean): void {
    if (live.committing === isCommitting) return;
    live.committing = isCommitting;
    this.recountSlots(live);
  }

  markExtra(live: LiveAttempt): void {
    live.isExtra = true;
    this.get(live.node)?.extras.add(live);
  }

  /** `slots` is the number of slots of the worker that has the place. */
  setPlace(live: LiveAttempt, place: Place | undefined, slots = 1): void {
    const node = this.get(live.node);
    if (live.place !== undefined) node?.places.release(live.place);
    live.place = place;
    if (place !== undefined) node?.places.take(place, slots);
    this.recountSlots(live);
  }

  /** Must be called when the number of slots that an attempt uses has changed. */
  recountSlots(live: LiveAttempt): void {
    const node = this.get(live.node);
    if (node !== undefined) this.rooms.markChanged(node);
  }

  deleteAttempt(live: LiveAttempt): void {
    const node = this.get(live.node);
    if (live.place !== undefined) this.setPlace(live, undefined);
    if (node?.live.delete(toAttemptKey(live.ref)) === true) this.rooms.markChanged(node);
    node?.extras.delete(live);
    this.liveAttempts -= 1;
  }

  /** Adds up a number over the nodes that take work. The sum is computed once for each `key`, until a node changes. */
  countOnce(key: object, count: (node: TrackedNode) => number): number {
    let sum = this.sums.get(key);
    if (sum !== undefined) return sum;
    sum = 0;
    for (const node of this.values()) if (!node.draining && !node.drained) sum += count(node);
    this.sums.set(key, sum);
    return sum;
  }
}

/** What the machines report that request new nodes while jobs wait. */
export class NodeRequests {
  /** Time of the last heartbeat of such a machine. */
  lastReceivedAt = Number.NEGATIVE_INFINITY;
  /** Why no new node arrives, and the node that has reported it. */
  delay: { readonly node: NodeId; readonly text: string } | undefined;

  add({ node, requestsNodes, requestDelay }: ExecutorHeartbeat, now: number): void {
    if (requestsNodes === true) this.lastReceivedAt = now;
    if (requestDelay !== undefined) this.delay = { node, text: requestDelay };
    else if (this.delay?.node === node) this.delay = undefined;
  }
}
