import { type Assignment, type CommitReply, type Fault, type JobSpec, commitPart } from '@das/contracts';
import { waitUnlessStopped } from '@das/store-client';
import { createAttemptTraceparent, findTraceId, withSpan } from '@das/platform';
import type { Commit, CommitResult } from '@das/execution';
import type { CommandRun } from '../../commands/command-run.js';
import type { Output } from '../../output/output.js';
import type { PendingCommit } from '../../output/pending-commit.js';
import { isPermanent } from '../../store/store-faults.js';
import type { AttemptContext } from '../attempt-context.js';

/**
 * Time to wait for the store's reply to a commit (ms). After this time, the commit is added to the output spool, which writes it to disk if
 * there is room. A reply normally takes 2 to 20 ms.
 */
const answerMs = 1_000;

interface FinishedAttempt {
  readonly spec: JobSpec;
  readonly assignment: Assignment;
  readonly output: Output;
  /** Set if the attempt is a command that runs once. */
  readonly command: CommandRun | undefined;
  /** Aborted when the attempt is stopped. */
  readonly signal: AbortSignal;
  /** Returns a commit that reports the part as failed, because the store permanently rejects its commit. */
  readonly reject: (fault: Fault) => Commit;
}

/** Sends the commit of one attempt to the store. */
export class CommitSender {
  /** Returns the commit in a form that can be stored on disk. Undefined until the worker has finished. */
  held: (() => PendingCommit) | undefined;
  /** Resolves when the log lines of the attempt are stored. */
  logged: Promise<void> = Promise.resolve();

  constructor(
    private readonly context: Pick<AttemptContext, 'clock' | 'store' | 'fileSpool'>,
    private readonly attempt: FinishedAttempt,
  ) {}

  /**
   * Sends the remaining output and the commit, and retries until the store replies. If the store permanently rejects the commit, sends a
   * second commit, which reports this refusal as the failure of the part.
   * Calls `onUnanswered` each time the store does not reply in time. The argument `held` is a function that returns the commit in a form
   * that can be stored on disk.
   * @throws StoppedError; RefusedError; Error with both reasons if the store also rejects the second commit.
   */
  async send(
    commit: Commit,
    onUnanswered: (held: () => PendingCommit) => void = () => undefined,
  ): Promise<CommitResult> {
    const { command, signal, reject } = this.attempt;
    // Wait until the store has all output of the command, because the commit completes the job.
    await waitUnlessStopped(signal, command?.waitUntilSent() ?? Promise.resolve());
    const getPendingCommit = (): PendingCommit => this.#toPendingCommit(commit);
    this.held = getPendingCommit;
    const onLate = (): void => onUnanswered(getPendingCommit);
    const cancel = this.context.clock.callAfter(answerMs, onLate);
    try {
      return { commit, reply: await this.#sendOnce(commit, onLate) };
    } catch (error) {
      if (signal.aborted || !isPermanent(error)) throw error;
      const { fatal } = commit.request;
      if (fatal !== undefined)
        throw new Error(`${error.message} (while reporting this failure: ${fatal.message})`, { cause: error });
      return await this.send(reject(error), onUnanswered);
    } finally {
      cancel();
    }
  }

  /** Converts a commit to a form that can be stored on disk. The result contains all output that the store has not confirmed yet. */
  #toPendingCommit({ request, keepsOutput, items }: Commit): PendingCommit {
    const { assignment, output, spec } = this.attempt;
    const left = keepsOutput ? output.getUnstagedRows() : [];
    return {
      assignment,
      request: this.#markTraced(request),
      items,
      traceparent: createAttemptTraceparent(spec.traceparent, assignment),
      rows: left.map(({ row }) => row),
      raw: left.flatMap(({ chunks }) => chunks),
    };
  }

  #markTraced(request: Commit['request']): Commit['request'] {
    return findTraceId(this.attempt.spec.traceparent) === undefined ? request : { ...request, isTraced: true };
  }

  /** Sends a commit. First waits for the log lines of the attempt, so that the log is complete when the job ends. */
  #sendOnce({ request, keepsOutput }: Commit, onFailed: () => void): Promise<CommitReply> {
    const { assignment, output, signal, spec } = this.attempt;
    return withSpan('commit', {}, async () => {
      const { rows, raw } = keepsOutput ? await output.finish() : { rows: [], raw: new Uint8Array() };
      await this.logged;
      const { store, fileSpool } = this.context;
      if (spec.options.outputFiles === true) await fileSpool.send(assignment, signal, onFailed);
      const { body } = await store.askUntilReply(
        commitPart,
        { ...this.#markTraced(request), rows },
        signal,
        raw,
        onFailed,
      );
      output.drop();
      return body;
    });
  }
}
