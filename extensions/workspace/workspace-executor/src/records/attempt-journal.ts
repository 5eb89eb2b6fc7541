import { type Assignment, type CommitRequest, type JobSpec, findLiveAttempt } from '@das/contracts';
import {
  type Recovery,
  type JournalFolder,
  concernsPart,
  formatJournal,
  listRemainingRecords,
  parseJournal,
  planRecovery,
  takeOverJournals,
} from '@das/local-workspaces';
import type { ExecutorHost } from '@das/environments';
import type { NodeId } from '@das/kernel';
import { type StoreClient, RefusedError } from '@das/store-client';
import type { WorkerJournal } from '@das/workers';
import { createRefusal } from '../environments/manifest-checker.js';
import type { JournalPlace } from '../environments/workspaces.js';

export interface JournalContext {
  readonly node: NodeId;
  readonly createId: () => string;
  readonly store: Pick<StoreClient, 'askUntilReply'>;
  readonly logs: Pick<ExecutorHost, 'noteRepeat'>;
}

interface Opened {
  readonly recovery: Recovery;
  readonly isShared: boolean;
}

/** The journal of one local attempt of a command. extensions/workspace/local-workspaces/src/core/journal/recovery.ts explains the order of its steps. */
export class AttemptJournal {
  readonly name: string;
  readonly #commits: Pick<CommitRequest, 'done' | 'failures'>[] = [];
  /** Set as soon as files of this attempt can exist. */
  #folder: JournalFolder | undefined;
  #opening: Promise<Opened> | undefined;
  #closing: Promise<void> | undefined;
  /** The journal must remain, because it says what has become of the items in earlier ones. */
  #continuesOthers = false;
  /** Resolves when the worker writes no more. Undefined while every record that it has written was also reported. */
  #writer: Promise<unknown> | undefined;

  constructor(
    private readonly context: JournalContext,
    private readonly assignment: Assignment,
    private readonly findPlace: () => Promise<JournalPlace>,
    private readonly signal: AbortSignal,
  ) {
    this.name = `${assignment.from}-${assignment.to}.${context.createId()}`;
  }

  /**
   * Creates the journal, and takes the items over from earlier attempts. Can be called in advance, and again.
   * @throws RefusedError if the attempt is not live; NodeIncompatibleError; StoppedError.
   */
  async open(): Promise<Opened> {
    const place = await this.findPlace();
    return (this.#opening ??= this.#open(place));
  }

  async #open(place: JournalPlace): Promise<Opened> {
    if (this.#closing !== undefined) throw new RefusedError('staleAttempt');
    const opened = await this.#takeOver(place).catch((error: unknown) => refuseFolder(place.folder, error));
    const { job, generation, part, attempt } = this.assignment;
    const ref = { job, generation, part, attempt };
    const { body } = await this.context.store.askUntilReply(findLiveAttempt, ref, this.signal);
    if (body.node !== this.context.node) throw new RefusedError('staleAttempt');
    return opened;
  }

  async #takeOver({ folder, boot }: JournalPlace): Promise<Opened> {
    const { tries } = this.assignment;
    const { isShared } = await (this.#folder = folder).prepare();
    await folder.add(this.name, formatJournal([{ head: { tries, boot: isShared ? undefined : boot } }]));
    const found = await takeOverJournals(
      folder,
      boot,
      (one) => one.name !== this.name && concernsPart(one, this.assignment),
    );
    return { recovery: planRecovery(this.assignment, found), isShared };
  }

  /** Names the items that run again, and returns what the worker needs. `gone` resolves at its exit. @throws the errors of {@link open}. */
  async handOver(gone: Promise<unknown>): Promise<WorkerJournal> {
    const { recovery, isShared } = await this.open();
    const { finished, notes } = recovery;
    for (const { topic, message } of notes) await this.context.logs.noteRepeat(this.assignment.job, topic, message);
    this.#writer = gone;
    this.#continuesOthers = finished.length + notes.length > 0;
    const folder = this.#folder!;
    const json = finished.length === 0 ? undefined : JSON.stringify(finished);
    const paths = await folder.handOver(this.name, json).catch((error: unknown) => refuseFolder(folder, error));
    return { ...paths, isShared };
  }

  /** Must be called if the worker has ended its part, and has reported every item that it has started. */
  markReported(): void {
    this.#writer = undefined;
  }

  /** Must be called with each commit that is sent. The store has accepted all but the last one. */
  addCommit(request: Pick<CommitRequest, 'done' | 'failures'>): void {
    this.#commits.push(request);
  }

  /** Deletes the records that no later attempt needs. Only the first call counts. Never rejects, because a journal that remains is still true. */
  close(isCommitted: boolean): Promise<void> {
    return (this.#closing ??= this.#close(isCommitted).catch(() => undefined));
  }

  async #close(isCommitted: boolean): Promise<void> {
    await this.#opening?.catch(() => undefined);
    const folder = this.#folder;
    if (folder === undefined) return;
    const commits = isCommitted ? this.#commits : [];
    const done = commits.flatMap((commit) => commit.done);
    const failed = commits.flatMap(({ failures }) => failures.map(({ item }) => item));
    // This is the usual case, in which reading the journal would only cost time.
    if (done.length > 0 && this.#writer === undefined && failed.length === 0 && !this.#continuesOthers)
      return folder.delete(this.name);
    await this.#writer;
    const records = listRemainingRecords(parseJournal(await folder.read(this.name)), { done, failed });
    if (records === undefined) return;
    if (records.length === 1 && !this.#continuesOthers) await folder.delete(this.name);
    else await folder.replace(this.name, formatJournal(records));
  }
}

/** Returns undefined unless the attempt runs the items of a command. */
export function createJournal(
  context: JournalContext & { readonly workspaces: { findJournals(spec: JobSpec): Promise<JournalPlace> } },
  spec: JobSpec,
  assignment: Assignment,
  signal: AbortSignal,
): AttemptJournal | undefined {
  const { command, options } = spec;
  const isCommand = command !== undefined && assignment.kind === 'map';
  // Speculative attempts ask for repeated items.
  if (!isCommand || options.speculativeAttempts === true) return undefined;
  return new AttemptJournal(context, assignment, () => context.workspaces.findJournals(spec), signal);
}

/** @throws NodeIncompatibleError for the file system error. */
export function refuseFolder({ path }: { readonly path: string }, error: unknown): never {
  const { code = 'unknown error' } = error as NodeJS.ErrnoException;
  throw createRefusal(`it cannot keep the journal of the job in ${path} (${code})`, 'Make room in this folder');
}
