import type { CopyRefusal, FileChange, FileReply, FileRequest } from '@das/contracts';
import { type Cancel, type Clock, deleteOldest } from '@das/kernel';
import type { Target } from '../core/copies/conflicts.js';
import type { StagingJournal } from '../proofs/staging-journal.js';
import { checkContent, findRemainder } from './earlier-apply.js';
import type { Inspector } from './inspector.js';
import { flushContents, flushNames, publish } from './publish.js';
import { toRefusal } from './refusal.js';
import { type StagedChange, StagedPart, type StagingContext } from './staged-part.js';
import { type Walker, withWalker } from './walker.js';

type Stage = Extract<FileRequest, { ask: 'stage' }>;
type Apply = Extract<FileRequest, { ask: 'apply' }>;

/** An attempt without a request for this time is forgotten, because its node has probably died. A living node can begin again. */
export const attemptIdleMs = 120_000;
/** Above this number, the attempt that has been idle longest is forgotten early. */
const attemptsMax = 10_000;
/** Number of returned paths that are remembered. The versions still protect older ones from a lost update. */
const returnedMax = 200_000;

interface Attempt {
  readonly part: string;
  readonly staged: StagedPart;
  steps: number;
  /**
   * Is set if an earlier service can have applied the changes. It collects the files whose content must prove this. In other attempts, equal
   * content proves nothing: two items can append the same line.
   */
  maybeApplied?: Set<string>;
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
  ) {
    this.#context = { inspector, journal, load: { listBytes: 0, awaitedBytes: 0 } };
  }

  /** Answers the requests of an attempt in order. After a refusal, all its requests get that refusal. */
  answer(key: string, part: string, request: Stage | Apply): Promise<FileReply> {
    const attempt = this.#touch(key, part);
    const reply = attempt.turn.then(async (): Promise<FileReply> => {
      try {
        if (attempt.refusal === undefined)
          return await (request.ask === 'stage' ? this.#stage(attempt, request) : this.#apply(attempt, request));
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

  #touch(key: string, part: string): Attempt {
    const attempt = this.#attempts.get(key) ?? {
      part,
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

  #add({ staged, maybeApplied }: Attempt, walker: Walker, sent: FileChange): void {
    const isReturned = this.#returned.has(sent.path);
    const change = maybeApplied && !isReturned ? findRemainder(this.#context.inspector, walker, sent) : sent;
    if (change === undefined) return;
    if (change !== sent) maybeApplied?.add(change.path);
    // The content has not arrived yet, so it can still be the same as before.
    staged.add(walker, change, isReturned ? 'repeated' : 'new');
  }

  async #apply(attempt: Attempt, { steps }: Apply): Promise<FileReply> {
    const { staged, part } = attempt;
    if (attempt.steps === 0) attempt.maybeApplied = new Set();
    if (steps !== attempt.steps) return restart(attempt);
    staged.checkComplete();
    const changes = [...staged.changes.values()].map((one) => ({ ...one, digest: one.content?.hash.digest('hex') }));
    for (const { change, digest } of changes)
      if (attempt.maybeApplied?.has(change.path)) await checkContent(change.path, digest);
    await flushContents(changes);
    withWalker((walker) => {
      const checked = changes.map((one) => ({
        ...one,
        old: staged.check(walker, one.change, this.#findHistory(one, part)).stats,
      }));
      publish(walker, checked);
    });
    staged.discard(true);
    for (const { change, digest } of changes)
      if (change.kind === 'file') this.#returned.set(change.path, { part, digest });
    deleteOldest(this.#returned, returnedMax);
    await flushNames(changes);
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

function restart(attempt: Attempt): FileReply {
  attempt.staged.discard();
  attempt.steps = 0;
  return { answer: 'restart' };
}
