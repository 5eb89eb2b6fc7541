import type { CopyRefusal, FileChange, FileReply, FileRequest, JobAttempt } from '@das/contracts';
import { type Cancel, type Clock, deleteOldest } from '@das/kernel';
import type { Target } from '../core/copies/conflicts.js';
import type { StagingJournal } from '../proofs/staging-journal.js';
import type { Inspector } from './inspector.js';
import { flushContents, flushNames, publish } from './publish.js';
import { toRefusal } from './refusal.js';
import type { Returns } from './returns.js';
import { type StagedChange, StagedPart, type StagingContext } from './staged-part.js';
import { type Walker, withWalker } from './walker.js';

type Stage = Extract<FileRequest, { ask: 'stage' }>;
type Save = Extract<FileRequest, { ask: 'save' }>;
type Apply = Extract<FileRequest, { ask: 'apply' }>;

/** An attempt without a request for this time is forgotten, because its node has probably died. A living node can begin again. */
export const attemptIdleMs = 120_000;
/** Above this number, the attempt that has been idle longest is forgotten early. */
const attemptsMax = 10_000;
/** Number of returned paths that are remembered. The versions still protect older ones from a lost update. */
const returnedMax = 200_000;

interface Attempt {
  readonly ref: JobAttempt;
  readonly staged: StagedPart;
  steps: number;
  refusal?: CopyRefusal;
  /** Resolves when the requests so far are answered. */
  turn: Promise<unknown>;
  cancelExpiry?: Cancel;
}

/** Answers the requests with which attempts return their changes. */
export class Writer {
  readonly #context: StagingContext;
  readonly #attempts = new Map<string, Attempt>();
  readonly #returned = new Map<string, { readonly part: string; readonly digest: string | undefined }>();
  readonly #endings = new Set<Promise<unknown>>();

  constructor(
    inspector: Inspector,
    journal: StagingJournal,
    private readonly clock: Clock,
    private readonly returns: Returns,
  ) {
    this.#context = { inspector, journal, load: { listBytes: 0, awaitedBytes: 0 } };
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
  #save(attempt: Attempt, request: Save): Promise<FileReply> {
    if (request.offset === 0) restart(attempt);
    return this.returns.save(attempt.ref, request);
  }

  async #stage(attempt: Attempt, { step, changes, pieces }: Stage): Promise<FileReply> {
    if (step > attempt.steps) return restart(attempt);
    if (step < attempt.steps) return { answer: 'done' };
    withWalker((walker) => {
      for (const change of changes) this.#add(attempt, walker, change);
      for (const { path, content } of pieces) attempt.staged.append(walker, path, Buffer.from(content, 'base64'));
    });
    attempt.steps += 1;
    return { answer: 'done' };
  }

  #add({ staged }: Attempt, walker: Walker, change: FileChange): void {
    // The content has not arrived yet, so it can still be the same as before.
    staged.add(walker, change, this.#returned.has(change.path) ? 'repeated' : 'new');
  }

  async #apply(attempt: Attempt, request: Apply): Promise<FileReply> {
    const { staged, ref } = attempt;
    const [{ part }, record] = [ref, this.returns.records.get(ref)];
    const known = await this.returns.findReply(ref, request);
    if (known !== undefined || request.steps !== attempt.steps) return { ...restart(attempt), ...known };
    staged.checkComplete();
    const changes = [...staged.changes.values()].map((one) => ({ ...one, digest: one.content?.hash.digest('hex') }));
    await flushContents(changes);
    const check = (walker: Walker) =>
      changes.map((one) => ({ ...one, old: staged.check(walker, one.change, this.#findHistory(one, part)).stats }));
    withWalker(check);
    if (!(await record.record(null))) return { ...restart(attempt), answer: 'fenced' };
    try {
      withWalker((walker) => publish(walker, check(walker)));
    } catch (error) {
      await record.delete();
      throw error;
    }
    staged.discard(true);
    for (const { change, digest } of changes)
      if (change.kind === 'file') this.#returned.set(change.path, { part, digest });
    deleteOldest(this.#returned, returnedMax);
    await flushNames(changes);
    await record.finish();
    return { answer: 'done' };
  }

  /** A part whose node has died between `apply` and its commit runs again, and returns the same paths. */
  #findHistory(
    { change, digest }: StagedChange & { readonly digest: string | undefined },
    part: string,
  ): Target['history'] {
    const earlier = this.#returned.get(change.path);
    if (earlier === undefined) return 'new';
    return earlier.part === part || earlier.digest === digest ? 'repeated' : 'returned';
  }
}

function restart(attempt: Attempt): { readonly answer: 'restart' } {
  attempt.staged.discard();
  attempt.steps = 0;
  return { answer: 'restart' };
}
