import { TakenPlaces } from '@das/contracts';
import type { JobId } from '@das/kernel';
import type { AttemptEntry, AttemptKey } from './attempt.js';

/** Returns whether an attempt can start although an earlier one waits. */
export const mayPass = ({ assignment }: AttemptEntry): boolean => assignment.isExtra === true || assignment.slots === 0;

/** The open attempts of a node in the order of their arrival. Its indexes make the cost of an event independent of their number. */
export class AttemptTable {
  readonly #all = new Map<AttemptKey, AttemptEntry>();
  readonly #byJob = new Map<JobId, Set<AttemptKey>>();
  /** By the number of a slot: whether a running attempt has it. */
  readonly #isSlotTaken: boolean[] = [];
  readonly queued = new Map<AttemptKey, AttemptEntry>();
  /** The running attempts that have a worker to themselves. */
  readonly unshared = new Map<AttemptKey, AttemptEntry>();
  /** The places of the other running attempts. */
  readonly places = new TakenPlaces();
  /** Number of queued attempts that {@link mayPass}. */
  passing = 0;

  constructor(private readonly nodeSlots: number) {}

  get size(): number {
    return this.#all.size;
  }

  get(key: AttemptKey): AttemptEntry | undefined {
    return this.#all.get(key);
  }

  keys(): MapIterator<AttemptKey> {
    return this.#all.keys();
  }

  values(): MapIterator<AttemptEntry> {
    return this.#all.values();
  }

  has(key: AttemptKey): boolean {
    return this.#all.has(key);
  }

  listJobs(): MapIterator<JobId> {
    return this.#byJob.keys();
  }

  listOfJob(job: JobId): AttemptEntry[] {
    return Array.from(this.#byJob.get(job) ?? [], (key) => this.#all.get(key)!);
  }

  findFreeSlot(): number {
    const slot = this.#isSlotTaken.indexOf(false);
    return slot < 0 ? this.#isSlotTaken.length : slot;
  }

  /** Adds an attempt, or replaces the one with the same key. */
  set(attempt: AttemptEntry): void {
    const { key, state, assignment, slot = 0 } = attempt;
    const before = this.#all.get(key);
    if (before !== undefined) this.#unindex(before);
    this.#all.set(key, attempt);
    this.#byJob.set(assignment.job, (this.#byJob.get(assignment.job) ?? new Set<AttemptKey>()).add(key));
    if (state === 'queued') {
      this.queued.set(key, attempt);
      this.passing += Number(mayPass(attempt));
    } else this.queued.delete(key);
    if (state !== 'running') return;
    this.#isSlotTaken[slot] = true;
    if (assignment.place === undefined) this.unshared.set(key, attempt);
    else this.places.take(assignment.place, Math.min(assignment.slots ?? 1, this.nodeSlots));
  }

  delete(attempt: AttemptEntry): void {
    const { key, assignment } = attempt;
    this.#unindex(attempt);
    this.#all.delete(key);
    this.queued.delete(key);
    const ofJob = this.#byJob.get(assignment.job)!;
    ofJob.delete(key);
    if (ofJob.size === 0) this.#byJob.delete(assignment.job);
  }

  #unindex(attempt: AttemptEntry): void {
    const { key, state, assignment, slot = 0 } = attempt;
    if (state === 'queued') this.passing -= Number(mayPass(attempt));
    if (state !== 'running') return;
    this.#isSlotTaken[slot] = false;
    if (assignment.place === undefined) this.unshared.delete(key);
    else this.places.release(assignment.place);
  }
}
