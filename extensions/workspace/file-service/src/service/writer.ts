import { type JobAttempt, limits } from '@das/contracts';
import type { FileReply, FileRequest } from '@das/contracts/file-protocol';
import type { Cancel, Clock } from '@das/kernel';
import { LRUCache } from 'lru-cache';
import { type ManifestFolder, RecordDraft } from '@das/local-workspaces';
import { StagingJournal } from './staging-journal.js';
import { Committer } from './committer.js';
import { type LiveAttempts, toCaller } from './live-attempts.js';
import { toFallbackReply } from './fallback.js';
import type { ReturnedParts } from './returned-parts.js';
import { StagedPart, type StagingContext } from './staged-part.js';
import { withWalker } from './walker.js';

type Step = Extract<FileRequest, { ask: 'stage' | 'end' }>;

/** An attempt without a request for this time is forgotten, because its node has probably died. A living node can begin again. */
export const attemptIdleMs = 120_000;
/** Above this number, the attempt that has been idle longest is forgotten early. */
const attemptsMax = 10_000;

/** The data that the steps of an attempt have brought so far. */
interface Received {
  readonly staged: StagedPart;
  readonly draft: RecordDraft;
  steps: number;
}

interface Attempt {
  readonly node: string;
  readonly ref: JobAttempt;
  received?: Received | undefined;
  /** The reply to all further steps. */
  rejection?: FileReply;
  /** Resolves when the requests so far are answered. */
  turn: Promise<unknown>;
  cancelExpiry?: Cancel;
}

/** Answers the requests with which attempts return their changes. */
export class Writer {
  readonly #context: StagingContext;
  readonly #attempts = new Map<string, Attempt>();
  /** The attempts whose replay is complete. */
  readonly #replayed = new LRUCache<string, true>({ max: attemptsMax });
  readonly #committer: Committer;
  readonly #endings = new Map<string, Promise<unknown>>();
  #isClosed = false;

  constructor(
    shared: Pick<StagingContext, 'inspector' | 'oldVersions' | 'outputs' | 'results'>,
    manifests: ManifestFolder,
    private readonly clock: Clock,
    private readonly returns: ReturnedParts,
    private readonly live: LiveAttempts,
  ) {
    const journal = new StagingJournal(manifests, returns.records.places.folder);
    this.#context = { ...shared, journal, load: { listBytes: 0, awaitedBytes: 0 } };
    this.#committer = new Committer(manifests);
  }

  /** Answers the steps of an attempt in order. Never rejects. */
  async answer(node: string, ref: JobAttempt, request: Step): Promise<FileReply> {
    if (this.#isClosed) return { answer: 'restart' };
    const attempt = this.#touch(node, ref);
    const replying = attempt.turn.then(async () => {
      const reply = attempt.rejection ?? (await this.#handle(attempt, request).catch(toFallbackReply));
      if (reply.answer !== 'done') discard(attempt);
      if (reply.answer !== 'done' && reply.answer !== 'restart') attempt.rejection = reply;
      // Invented attempts must not displace real ones.
      if (reply.answer === 'stale') void this.forget(toCaller(node, ref));
      return reply;
    });
    attempt.turn = replying;
    return replying;
  }

  /** Deletes the records that this node has made for these attempts. Without its record, a part of another node could run twice. */
  deleteRecords(node: string, committed: readonly JobAttempt[]): void {
    for (const ref of committed.filter((one) => this.#replayed.delete(toCaller(node, one)))) {
      this.returns.records.get(ref).delete();
      void this.forget(toCaller(node, ref));
    }
  }

  /** Resolves when the steps of an attempt so far have either made a record, or are discarded. `key` comes from {@link toCaller}. */
  async forget(key: string): Promise<void> {
    const attempt = this.#attempts.get(key);
    if (attempt !== undefined) {
      this.#attempts.delete(key);
      attempt.cancelExpiry?.();
      const ending: Promise<void> = attempt.turn.then(() => {
        discard(attempt);
        if (this.#endings.get(key) === ending) this.#endings.delete(key);
      });
      this.#endings.set(key, ending);
    }
    await this.#endings.get(key);
  }

  /** Waits for the commits in progress, and deletes all staged files. */
  async close(): Promise<void> {
    this.#isClosed = true;
    for (const key of this.#attempts.keys()) void this.forget(key);
    await Promise.all(this.#endings.values());
    await this.#committer.close();
    this.#context.journal.clear();
  }

  #touch(node: string, ref: JobAttempt): Attempt {
    const key = toCaller(node, ref);
    const attempt = this.#attempts.get(key) ?? { node, ref, turn: this.#endings.get(key) ?? Promise.resolve() };
    attempt.cancelExpiry?.();
    attempt.cancelExpiry = this.clock.callAfter(attemptIdleMs, () => void this.forget(key));
    this.#attempts.delete(key);
    this.#attempts.set(key, attempt);
    const [oldest = key] = this.#attempts.keys();
    if (this.#attempts.size > attemptsMax) void this.forget(oldest);
    return attempt;
  }

  async #handle(attempt: Attempt, request: Step): Promise<FileReply> {
    // `end` changes the files of the submitter, so it gets a check of its own.
    if (!(await this.live.check(attempt.node, attempt.ref, request.ask === 'end'))) return { answer: 'stale' };
    const record = this.returns.records.get(attempt.ref);
    const steps = attempt.received?.steps ?? 0;
    if (steps === 0 && record.readDecision() !== undefined) return this.returns.answerAgain(record, request);
    if (request.step < steps && request.ask === 'stage') return { answer: 'done' };
    if (request.step !== steps || this.#isClosed) return { answer: 'restart' };
    attempt.received ??= { staged: new StagedPart(this.#context), draft: new RecordDraft(record), steps };
    this.#stage(attempt.received, request);
    return request.ask === 'end' ? this.#commit(attempt, attempt.received) : { answer: 'done' };
  }

  #stage(received: Received, { content: results, changes, pieces }: Step): void {
    if (results !== undefined) this.returns.save(received.draft, results);
    for (const change of changes) received.staged.add(change);
    withWalker(() => {
      for (const { change, offset, content } of pieces) received.staged.write(change, offset, content);
    });
    received.steps += 1;
  }

  async #commit(attempt: Attempt, { staged, draft }: Received): Promise<FileReply> {
    if (draft.bytes === 0) return { answer: 'restart' };
    const { isRecorded, failure } = await this.#committer.commit(staged, draft);
    if (!isRecorded) return { answer: 'fenced' };
    discard(attempt, true);
    if (failure === undefined) this.#replayed.set(toCaller(attempt.node, attempt.ref), true);
    else await draft.record.markFailed(failure);
    return { answer: 'done', failure: failure?.slice(0, limits.messageChars) };
  }
}

function discard(attempt: Attempt, isRecorded = false): void {
  attempt.received?.staged.discard(isRecorded);
  attempt.received?.draft.discard();
  attempt.received = undefined;
}
