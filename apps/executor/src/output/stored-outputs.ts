import type { Assignment } from '@das/contracts';
import { type AttemptKey, type FolderSpool, toAttemptKey, toSpoolName } from '@das/executor-core';
import { getErrorMessage } from '@das/kernel';
import type { Logger } from '@das/platform';
import { type PendingCommit, encodePendingCommit, parsePendingCommitHeader } from './pending-commit.js';

/**
 * Number of consecutive failed reads after which an attempt is returned to the leader. With the pauses between the reads, this takes about
 * a minute.
 */
export const readTriesMax = 30;

/** The outputs of attempts on disk. Only their assignments stay in memory. */
export class StoredOutputs {
  /** Number of files that were unusable. */
  torn = 0;
  readonly #outputs = new Map<AttemptKey, { readonly assignment: Assignment; failedReads: number }>();

  constructor(
    private readonly files: FolderSpool,
    private readonly log: Logger,
  ) {}

  /** Finds the outputs of a previous run and returns their sizes in bytes. @throws Error if the folder is unusable. */
  async open(): Promise<Map<AttemptKey, number>> {
    const { found, torn } = await this.files.open();
    for (const { name, reason } of torn) this.#reportTorn(name, reason);
    const sizes = new Map<AttemptKey, number>();
    for (const { name, head, bytes } of found) {
      const assignment = parsePendingCommitHeader(head)?.assignment;
      if (assignment === undefined || toSpoolName(toAttemptKey(assignment)) !== name) {
        await this.files.setAside(name);
        this.#reportTorn(name, 'its header is invalid');
        continue;
      }
      this.#outputs.set(toAttemptKey(assignment), { assignment, failedReads: 0 });
      sizes.set(toAttemptKey(assignment), bytes);
    }
    return sizes;
  }

  get assignments(): Assignment[] {
    return [...this.#outputs.values()].map(({ assignment }) => assignment);
  }

  /** Returns the assignment of an output, or undefined if the output is not on disk. */
  find(key: AttemptKey): Assignment | undefined {
    return this.#outputs.get(key)?.assignment;
  }

  /** Forgets all outputs. Their files stay on disk. */
  clear(): void {
    this.#outputs.clear();
  }

  /** @throws Error if the disk does not accept the output. */
  async write(key: AttemptKey, pending: PendingCommit): Promise<void> {
    await this.files.write(toSpoolName(key), encodePendingCommit(pending));
    this.#outputs.set(key, { assignment: pending.assignment, failedReads: 0 });
  }

  /**
   * Reads an output. Returns undefined if the read failed and must be retried, for example because the process has too many open files.
   * @throws Error if the file is damaged, or after {@link readTriesMax} failed reads.
   */
  async read(key: AttemptKey): Promise<PendingCommit | undefined> {
    const read = await this.#readFile(key);
    if (read === undefined) return undefined;
    if ('reason' in read) throw this.#reportLoss(key, read.reason);
    const head = parsePendingCommitHeader(read.head);
    if (head === undefined) throw this.#reportLoss(key, 'another version of the service wrote it');
    return { ...head, raw: [read.raw] };
  }

  /** Forgets an output at once, and deletes its file in the background. */
  remove(key: AttemptKey): void {
    this.#outputs.delete(key);
    this.files.remove(toSpoolName(key)).catch((error: unknown) => {
      // The file that remains causes no harm. After a restart, the spool sends its output again, and the store replies that the attempt has
      // ended.
      this.log.warn({ err: error }, `an output that is no longer needed stays on disk: ${getErrorMessage(error)}`);
    });
  }

  async #readFile(key: AttemptKey): Promise<Awaited<ReturnType<FolderSpool['read']>> | undefined> {
    const output = this.#outputs.get(key);
    if (output === undefined) return undefined;
    try {
      const read = await this.files.read(toSpoolName(key));
      output.failedReads = 0;
      return read;
    } catch (error) {
      output.failedReads += 1;
      const message = `its output on disk cannot be read: ${getErrorMessage(error)}`;
      if (output.failedReads >= readTriesMax) throw new Error(message, { cause: error });
      if (output.failedReads === 1) this.log.warn({ err: error, attempt: key }, `${message}; the read is retried`);
      return undefined;
    }
  }

  #reportLoss(key: AttemptKey, reason: string): Error {
    this.#reportTorn(toSpoolName(key), reason);
    return new Error(`its output on disk is lost: ${reason}`);
  }

  #reportTorn(name: string, reason: string): void {
    this.torn += 1;
    this.log.warn({ file: name }, `an output on disk is unusable and was set aside: ${reason}`);
  }
}
