import { type Assignment, type Range, toAttemptKey } from '@das/contracts';
import type { NodeId } from '@das/kernel';
import type { InvariantChecker } from '../invariant-checker.js';
import type { Process } from '../machine.js';
import { JournalFolder } from './journal-folder.js';
import { PartRecords, type Worked } from './part-records.js';

export const listItems = (ranges: readonly Range[]): number[] =>
  ranges.flatMap(({ from, to }) => Array.from({ length: to - from }, (_, offset) => from + offset));

/** The files of one job and its retry. It counts the effects of the items, which must not repeat. */
export class Workspace {
  readonly journals = new JournalFolder();
  readonly records = new PartRecords();
  /** The items that a remote node must leave to the local nodes: they may have started there, or have failed remotely. */
  readonly bound = new Set<number>();
  /** The remote nodes on which an item has failed, or which have refused one. They may have left the job. */
  readonly suspects = new Set<NodeId>();
  readonly #started = new Set<number>();
  readonly #ended = new Set<number>();
  /** The items that may start once more. */
  readonly #excused = new Set<number>();
  /** The attempts that their nodes have given up in a take-back, with their executors. */
  readonly takenBack = new Map<string, Process>();
  /** The attempts whose changes were made. After a restart, an attempt can run again in another executor. */
  readonly #appliers = new Map<string, Process>();

  constructor(
    private readonly job: string,
    private readonly checker: InvariantChecker,
  ) {}

  bind(range: Range): void {
    for (const item of listItems([range])) this.bound.add(item);
  }

  /** Returns a function to call when a note has named these items. Only lost records excuse a note about items that have ended by now. */
  prepareNote(ranges: readonly Range[]): () => void {
    const items = listItems(ranges).filter((item) => !this.#ended.has(item) || this.journals.hasLostRecords);
    return () => items.forEach((item) => this.#excused.add(item));
  }

  start(item: number): void {
    if (this.#excused.delete(item) || !this.#started.has(item)) return void this.#started.add(item);
    const promise = this.#ended.has(item) ? 'a finished item never runs again' : 'a note names each interrupted item';
    this.checker.fail(promise, `${this.job} item ${item}`);
  }

  /** The person has asked for every further try of an item that has failed. */
  end(item: number, hasFailed: boolean): void {
    if (hasFailed) this.#excused.add(item);
    else this.#ended.add(item);
  }

  /** Records that a node has agreed to a take-back. */
  takeBack(assignment: Assignment, executor: Process): void {
    this.bind(assignment);
    this.takenBack.set(toAttemptKey(assignment), executor);
    if (this.#appliers.get(toAttemptKey(assignment)) === executor) this.#failTakeBack(assignment);
  }

  #failTakeBack(assignment: Assignment): void {
    this.checker.fail('a part that is taken back changes no file', toAttemptKey(assignment));
  }

  /** A remote node reads no journal, so it must not run an item that has started. */
  checkCopy(range: Range): void {
    const item = listItems([range]).find((one) => this.#started.has(one) && !this.#excused.has(one));
    if (item !== undefined)
      this.checker.fail('no remote worker runs an item that has started locally', `${this.job} item ${item}`);
  }

  /** Records a part of a remote node, and makes the changes of its finished items. Returns false if the attempt is fenced. */
  applyRemoteChanges(assignment: Assignment, worked: Worked, executor: Process): boolean {
    if (!this.records.record(assignment, worked)) return false;
    if (this.takenBack.get(toAttemptKey(assignment)) === executor) this.#failTakeBack(assignment);
    this.#appliers.set(toAttemptKey(assignment), executor);
    for (const item of listItems(worked.outcome.done)) {
      this.start(item);
      this.end(item, false);
    }
    return true;
  }
}
