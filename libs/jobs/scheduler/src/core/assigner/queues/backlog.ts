import type { JobId } from '@das/kernel';
import { RankedQueue } from './ranked-queue.js';

/** Number of unstarted jobs of one kind that compete for slots. A job of another kind waits for at most this many of them. */
export const competingMax = 32;

/** What the backlog must know about a job that waits for its first attempt, or that keeps the later jobs of its tenant waiting. */
export interface Unstarted {
  /** Jobs of the same kind differ only in their input, so they start in the order of their submission. */
  readonly kind: string;
  /** Only the oldest job of the kind competes. That suffices for a tenant, whose jobs have one share together. */
  readonly isSingle: boolean;
  readonly priority: number;
  /** The creation of the job, or its start time (clock of the store). */
  readonly dueAt: number;
  /** Decides between jobs that are due at the same time. */
  readonly order: number;
}

const isBefore = (one: Unstarted, other: Unstarted): boolean =>
  one.dueAt < other.dueAt || (one.dueAt === other.dueAt && one.order < other.order);

interface Line {
  readonly competing: Set<JobId>;
  readonly held: RankedQueue<JobId>;
}

/**
 * Holds back all but the first unstarted jobs of each kind. The fair queue gives each job its own share, so a new job would otherwise wait
 * for all older ones. The regular reports of the leader also skip the held jobs, so their cost does not grow with the backlog.
 */
export class Backlog {
  readonly #lines = new Map<string, Line>();
  readonly #jobs = new Map<JobId, Unstarted>();
  readonly #held = new Set<JobId>();
  readonly held: ReadonlySet<JobId> = this.#held;
  /** Sum of the priorities of the held jobs. */
  priorities = 0;

  /** Adds or updates a job, or removes it if `next` is undefined. Returns the held job that competes in its place, if any. */
  set(job: JobId, next: Unstarted | undefined): JobId | undefined {
    const before = this.#jobs.get(job);
    if (before?.kind === next?.kind && before?.dueAt === next?.dueAt) return undefined;
    const released = this.#delete(job);
    if (next !== undefined) this.#add(job, next);
    return released;
  }

  #add(job: JobId, entry: Unstarted): void {
    const line = this.#lines.get(entry.kind) ?? { competing: new Set(), held: new RankedQueue() };
    this.#lines.set(entry.kind, line);
    this.#jobs.set(job, entry);
    if (line.competing.size < (entry.isSingle ? 1 : competingMax)) return void line.competing.add(job);
    const [first] = line.competing;
    if (!entry.isSingle || !isBefore(entry, this.#jobs.get(first!)!)) return this.#hold(line, job);
    line.competing.delete(first!);
    line.competing.add(job);
    this.#hold(line, first!);
  }

  #hold(line: Line, job: JobId): void {
    const { dueAt, order, priority } = this.#jobs.get(job)!;
    line.held.set(job, dueAt, order);
    this.#held.add(job);
    this.priorities += priority;
  }

  #delete(job: JobId): JobId | undefined {
    const entry = this.#jobs.get(job);
    if (entry === undefined) return undefined;
    this.#jobs.delete(job);
    const line = this.#lines.get(entry.kind)!;
    const released = line.competing.delete(job) ? line.held.peek() : undefined;
    const leaving = released ?? job;
    line.held.delete(leaving);
    if (this.#held.delete(leaving)) this.priorities -= (this.#jobs.get(leaving) ?? entry).priority;
    if (released !== undefined) line.competing.add(released);
    if (line.competing.size === 0) this.#lines.delete(entry.kind);
    return released;
  }
}
