import { type CopyRefusal, type FileReply, type FileRequest, type JobAttempt, limits } from '@das/contracts';
import type { Cancel, Clock } from '@das/kernel';
import type { ProofFolder } from '../proofs/proof-folder.js';
import { StagingJournal } from '../proofs/staging-journal.js';
import type { Inspector } from './inspector.js';
import { toRefusal } from './refusal.js';
import { Replayer } from './replay.js';
import type { Returns } from './returns.js';
import { StagedPart, type StagingContext } from './staged-part.js';
import { withWalker } from './walker.js';

type Stage = Extract<FileRequest, { ask: 'stage' }>;
type Save = Extract<FileRequest, { ask: 'save' }>;
type Apply = Extract<FileRequest, { ask: 'apply' }>;

/** An attempt without a request for this time is forgotten, because its node has probably died. A living node can begin again. */
export const attemptIdleMs = 120_000;
/** Above this number, the attempt that has been idle longest is forgotten early. */
const attemptsMax = 10_000;

interface Attempt {
  readonly ref: JobAttempt;
  readonly staged: StagedPart;
  steps: number;
  refusal?: CopyRefusal;
  /** The changes are recorded already, and the node has missed the reply. */
  isRepeated?: boolean;
  /** Resolves when the requests so far are answered. */
  turn: Promise<unknown>;
  cancelExpiry?: Cancel;
}

/** Answers the requests with which attempts return their changes. */
export class Writer {
  readonly #context: StagingContext;
  readonly #attempts = new Map<string, Attempt>();
  readonly #replayer: Replayer;
  readonly #endings = new Set<Promise<unknown>>();

  constructor(
    inspector: Inspector,
    proofs: ProofFolder,
    private readonly clock: Clock,
    private readonly returns: Returns,
  ) {
    this.#context = { inspector, journal: new StagingJournal(proofs), load: { listBytes: 0, awaitedBytes: 0 } };
    this.#replayer = new Replayer(proofs);
  }

  /** Answers the requests of an attempt in order. After a refusal, all its requests get that refusal. */
  answer(key: string, ref: JobAttempt, request: Save | Stage | Apply): Promise<FileReply> {
    const attempt = this.#touch(key, ref);
    const reply = attempt.turn.then(async (): Promise<FileReply> => {
      try {
        if (attempt.refusal === undefined) return await this.#handle(attempt, request);
      } catch (error) {
        attempt.refusal = toRefusal(error);
        attempt.staged.discard();
      }
      return { answer: 'refused', refusal: attempt.refusal };
    });
    attempt.turn = reply;
    return reply;
  }

  /** Waits for the requests in progress, and deletes all staged files. */
  async close(): Promise<void> {
    for (const key of this.#attempts.keys()) this.#forget(key);
    await Promise.all(this.#endings);
    await this.#replayer.close();
    this.#context.journal.clear();
  }

  #touch(key: string, ref: JobAttempt): Attempt {
    const attempt = this.#attempts.get(key) ?? {
      ref,
      staged: new StagedPart(this.#context),
      steps: 0,
      turn: Promise.resolve(),
    };
    attempt.cancelExpiry?.();
    attempt.cancelExpiry = this.clock.callAfter(attemptIdleMs, () => this.#forget(key));
    this.#attempts.delete(key);
    this.#attempts.set(key, attempt);
    const [oldest = key] = this.#attempts.keys();
    if (this.#attempts.size > attemptsMax) this.#forget(oldest);
    return attempt;
  }

  #forget(key: string): void {
    const attempt = this.#attempts.get(key);
    if (attempt === undefined) return;
    this.#attempts.delete(key);
    attempt.cancelExpiry?.();
    const ending = attempt.turn.then(() => attempt.staged.discard()).finally(() => this.#endings.delete(ending));
    this.#endings.add(ending);
  }

  #handle(attempt: Attempt, request: Save | Stage | Apply): Promise<FileReply> {
    if (request.ask === 'save') return this.#save(attempt, request);
    return request.ask === 'stage' ? this.#stage(attempt, request) : this.#apply(attempt, request);
  }

  /** The results come first. A node that has restarted can run an attempt again, and its earlier steps must not count. */
  async #save(attempt: Attempt, request: Save): Promise<FileReply> {
    if (request.offset === 0) restart(attempt);
    const reply = await this.returns.save(attempt.ref, request);
    attempt.isRepeated = reply.answer === 'fenced' && (await this.returns.isRepeated(attempt.ref, request));
    return attempt.isRepeated ? { answer: 'done' } : reply;
  }

  async #stage(attempt: Attempt, { step, changes, pieces }: Stage): Promise<FileReply> {
    if (attempt.isRepeated === true) return { answer: 'done' };
    if (step > attempt.steps) return restart(attempt);
    if (step < attempt.steps) return { answer: 'done' };
    // After a break, a new service gets the steps of an attempt that is decided. Its results show how.
    if (step === 0 && (await this.returns.records.get(attempt.ref).readDecision()) !== undefined)
      return restart(attempt);
    for (const change of changes) attempt.staged.add(change);
    withWalker((walker) => {
      for (const { change, offset, content } of pieces) attempt.staged.write(walker, change, offset, content);
    });
    attempt.steps += 1;
    return { answer: 'done' };
  }

  async #apply(attempt: Attempt, request: Apply): Promise<FileReply> {
    const { staged, ref } = attempt;
    const known = await this.returns.findReply(ref, request);
    if (known !== undefined || request.steps !== attempt.steps) return { ...restart(attempt), ...known };
    const record = this.returns.records.get(ref);
    const { isRecorded, failure } = await this.#replayer.commit(staged, record);
    if (!isRecorded) return { ...restart(attempt), answer: 'fenced' };
    staged.discard(true);
    await record.finish(failure);
    return { answer: 'done', failure: failure?.slice(0, limits.messageChars) };
  }
}

function restart(attempt: Attempt): { readonly answer: 'restart' } {
  attempt.staged.discard();
  attempt.steps = 0;
  return { answer: 'restart' };
}
