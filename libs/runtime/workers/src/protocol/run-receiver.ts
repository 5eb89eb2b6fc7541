import { isUtf8 } from 'node:buffer';
import { type Exit } from '@das/sandbox';
import { createProtocolViolation } from '../core/failures.js';
import type { Overlap, RunResult, ScriptLockRequest, ScriptObjectRequest, Work, WorkSink } from '../ports/work.js';
import { countLines } from './count-lines.js';
import type { Frame } from './frames.js';
import { type Body, decodeMessage } from './worker-messages.js';

/** The facts of a part against which its frames are checked. */
export type CheckedWork = Pick<Work, 'kind' | 'range'> & {
  readonly buckets?: number;
  readonly overlap?: Overlap | undefined;
};

export interface Controls {
  /** Informs the worker that its block is stored. */
  confirmBlock(): void;
  /** Called when the worker starts to wait for a reply. */
  onAsked(): void;
  /** Called with the reply, or with `undefined` if the worker no longer needs the reply. */
  onAnswered(reply: object | undefined): void;
  /** `pause` stops the delivery of frames, and `resume` continues it. */
  pause(): void;
  resume(): void;
}

/**
 * Maximum number of requests of the script that are handled at the same time. Further requests wait. Without this limit, a script could use
 * too much memory, for example if it renews a lock in a loop and does not wait for the replies.
 */
const callsMax = 128;
const lineEnd = 0x0a;

/** Receives the frames of one run, and passes their contents in order to the {@link WorkSink} of the caller. */
export class RunReceiver {
  readonly end: Promise<RunResult>;
  #resolve!: (end: RunResult) => void;
  #reject!: (error: Error) => void;
  #paused = false;
  #ended = false;
  #isCut = false;
  #exit: Exit | undefined;
  #next: number;
  #calls = 0;
  #awaitedStarts = 0;
  #onReply: () => void = () => undefined;

  constructor(
    private readonly work: CheckedWork,
    private readonly sink: WorkSink,
    private readonly controls: Controls,
  ) {
    this.#next = work.range.from;
    this.end = new Promise((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
    });
  }

  get paused(): boolean {
    return this.#paused;
  }
  get ended(): boolean {
    return this.#ended;
  }
  get isCut(): boolean {
    return this.#isCut;
  }
  /** The first item whose outcome has not been received. */
  get next(): number {
    return this.#next;
  }
  /** Whether the worker waits for the permit to start an item. */
  get awaitsStart(): boolean {
    return this.#awaitedStarts > 0;
  }

  /** Handles a frame of the worker. @throws if the frame is invalid. */
  handleFrame(frame: Frame): void {
    if (this.#isCut && this.#ended) return;
    const { type, body } = decodeMessage(frame);
    switch (type) {
      case 'results':
        return this.#handleResults(body);
      case 'pairs':
        return this.#handlePairs(body);
      case 'itemFailed':
        return this.#handleItemFailure(body);
      case 'itemOutput':
        return this.#handleOutput(body);
      case 'itemSucceeded':
        return this.#handleSuccess(body);
      case 'stepLines':
        return this.#wait(this.sink.addLines(body));
      case 'block':
        return this.#handleBlock(body);
      case 'call':
        return this.#handleCall(body);
      case 'objectBytes':
        return this.#wait(this.sink.addBytes(body));
      case 'ended':
        return this.#handleEnd(body);
      default:
        throw new TypeError(`an unexpected message of type ${type}`);
    }
  }

  #handleResults({ items, lines }: Body<'results'>): void {
    this.#advance(items);
    if (lines.at(-1) !== lineEnd || countLines(lines) !== items)
      throw new RangeError('the number of lines differs from the number of items');
    if (!isUtf8(lines)) throw new TypeError('the results are not UTF-8');
    this.#wait(this.sink.addResults(items, lines));
  }

  #handlePairs({ head: { items, buckets }, lines }: Body<'pairs'>): void {
    this.#advance(items);
    let at = 0;
    const parts = buckets.map(([bucket, bytes]) => ({ bucket, lines: lines.subarray(at, (at += bytes)) }));
    const known = this.work.buckets ?? 0;
    if (at !== lines.length || parts.some(({ bucket }) => bucket >= known))
      throw new RangeError('pairs with an invalid bucket or size');
    this.#wait(this.sink.addPairs(items, parts));
  }

  #handleItemFailure({ item, ...failure }: Body<'itemFailed'>): void {
    if (item !== this.#next) throw new RangeError(`item ${item} reported instead of ${this.#next}`);
    this.#advance(1);
    this.#wait(this.sink.addFailure(item, failure));
  }

  #handleOutput({ item, stream, bytes }: Body<'itemOutput'>): void {
    const running = this.work.kind === 'map' ? (this.work.overlap?.startedMax ?? 1) : 0;
    if (stream === undefined || item < this.#next || item >= this.#next + running)
      throw new RangeError(`output of item ${item}, which does not run`);
    this.#wait(this.sink.addOutput(item, stream, bytes));
  }

  #handleSuccess(ending: Body<'itemSucceeded'>): void {
    this.#advance(1);
    this.#wait(this.sink.addSuccess(ending));
  }

  #handleBlock({ head, lines }: Body<'block'>): void {
    this.#wait(this.sink.addBlock(head, lines).then(() => this.controls.confirmBlock()));
  }

  /**
   * Handles a request for a lock, an object or a start. Does not delay the frames that follow, because the worker can send other output before it
   * receives the reply.
   */
  #handleCall({ id, ...call }: Body<'call'>): void {
    this.#calls += 1;
    if (this.#calls === callsMax) this.#wait(new Promise((resolve) => (this.#onReply = resolve)));
    this.controls.onAsked();
    const sendReply = (reply: object | undefined): void => {
      this.#calls -= 1;
      this.#onReply();
      this.controls.onAnswered(this.#ended ? undefined : reply);
    };
    this.#passCall(call).then(
      (reply) => sendReply({ id, ...reply }),
      (error: unknown) => {
        sendReply(undefined);
        this.fail(error);
      },
    );
  }

  #passCall(call: ScriptLockRequest | ScriptObjectRequest | { readonly op: 'start' }): Promise<object> {
    if (call.op === 'open' || call.op === 'store') return this.sink.requestObject(call);
    if (call.op !== 'start') return this.sink.lock(call);
    this.#awaitedStarts += 1;
    return this.sink.waitForStart().finally(() => (this.#awaitedStarts -= 1));
  }

  #handleEnd({ items = 0, failure, fatal, differs, left, isSpent }: Body<'ended'>): void {
    if (fatal !== undefined) return this.#finish({ kind: 'fatal', failure: fatal });
    if (failure !== undefined) return this.#finish({ kind: 'failed', failure, isSpent });
    if (differs !== undefined) return this.#finish({ kind: 'differs', reason: differs });
    this.#finish({ kind: 'ended', items, left, isSpent });
  }

  /**
   * Finishes the run. The last output that the script printed may not have been read yet. Callers that need this output must also wait for
   * `drainEventLoop`.
   */
  #finish(end: RunResult): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#resolve(end);
  }

  #advance(items: number): void {
    if (items < 1) throw new RangeError('results without items');
    this.#next += items;
    if (this.work.kind !== 'map' || this.#next > this.work.range.to)
      throw new RangeError('more items reported than assigned');
  }

  #wait(promise: void | Promise<void>): void {
    if (promise === undefined) return;
    this.#paused = true;
    this.controls.pause();
    promise.then(
      () => this.#resume(),
      (error: unknown) => this.fail(error),
    );
  }

  #resume(): void {
    this.#paused = false;
    this.controls.resume();
    if (this.#exit !== undefined && !this.#paused) this.#finish({ kind: 'gone', exit: this.#exit });
    if (this.#isCut) this.cut();
  }

  /** Ends the run while the worker continues. If the sink is busy, the frames that have already arrived are processed first. */
  cut(): void {
    this.#isCut = true;
    if (!this.#paused) this.#finish({ kind: 'ended', items: 0, isSpent: true });
  }

  /**
   * Called when the process has exited and all of its frames have arrived. If the sink is still busy, the run ends after the remaining
   * frames were processed.
   */
  handleExit(exit: Exit): void {
    this.#exit = exit;
    if (!this.#paused) this.#finish({ kind: 'gone', exit });
  }

  /** Called when the worker has sent an invalid frame. This has the same effect as a crash. */
  tamper(reason: string): void {
    this.#finish({ kind: 'gone', exit: createProtocolViolation(reason) });
  }

  /** Called when the caller's sink or source of pages has failed. */
  fail(error: unknown): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#reject(error instanceof Error ? error : new Error(String(error)));
  }
}
