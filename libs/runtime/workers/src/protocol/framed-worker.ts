import process from 'node:process';
import { getErrorMessage } from '@das/kernel';
import type { Exit, LaunchedProcess } from '@das/sandbox';
import { type ScriptFailure, createProtocolViolation } from '../core/failures.js';
import { WorkerExitedError } from '../ports/errors.js';
import type { RuntimeWorker, StopStage, WorkerPosition, WorkerStateFile } from '../ports/runtime.js';
import type { RunResult, Work, WorkSink } from '../ports/work.js';
import type { Inspection, ScriptJob, ScriptText } from '../ports/script.js';
import { type ExecutorMessage, type WorkerStart, encodeMessage, toWorkHead } from './executor-messages.js';
import { type Frame, FrameReader } from './frames.js';
import { findBegunEnd } from './begun-items.js';
import { InputFeeder, callAtEventOrClose } from './input-feeder.js';
import { PlacedItems } from './placed-items.js';
import { replayRecords } from './records.js';
import { type Controls, RunReceiver } from './run-receiver.js';
import { type Body, type WorkerMessageType, bytesMaxByLetter, workerMessages } from './worker-messages.js';

/**
 * Maximum size of the data that waits for a worker to read it (bytes). If more data waits, the worker is killed. Before more input is sent,
 * the worker must read the earlier input. So only a worker that does not read reaches the limit.
 */
const unreadBytesMax = 64 * 1024 * 1024;

/** The executor's end of the channel to one worker. All runtimes use the same messages. */
export class FramedWorker implements RuntimeWorker {
  readonly ready: Promise<void>;
  python: string | undefined;
  isEnding = false;
  readonly places: PlacedItems;
  readonly #reader = new FrameReader(bytesMaxByLetter);
  #expect: { resolve(frame: Frame): void; reject(error: Error): void } | undefined;
  /** The helper files (libraries) that the worker has received. Each file is sent only once, because the worker keeps it. */
  readonly #sentHelpers = new Set<string>();
  #receiver: RunReceiver | undefined;
  #exit: Exit | undefined;
  /** What the worker has left when it exited during a run. Its state file is closed soon afterwards. */
  #remains: { readonly records: Buffer; readonly awaitedStart: boolean } | undefined;
  #begunEnd = 0;
  /** Number of replies from the executor for which the worker waits. */
  #pendingReplies = 0;
  readonly #feeder: InputFeeder;
  readonly #controls: Controls = {
    confirmBlock: () => this.#send({ type: 'blockStored' }),
    onAsked: () => {
      this.#pendingReplies += 1;
    },
    onAnswered: (reply) => this.#sendReply(reply),
    pause: () => this.#pause(),
    resume: () => this.#resume(),
  };

  constructor(
    private readonly process: LaunchedProcess,
    private readonly stateFile: WorkerStateFile,
    start: WorkerStart,
    /** Returns the text of a helper file, or undefined for an unknown name. */
    private readonly readHelper: (name: string) => Buffer | undefined = () => undefined,
  ) {
    const send = (message: ExecutorMessage): boolean => this.#send(message);
    this.#feeder = new InputFeeder(process.channel, send);
    this.places = new PlacedItems(process.channel, stateFile, send, this.#controls);
    process.channel.on('data', (chunk: Buffer) => this.#onData(chunk));
    // The process possibly exits during a write. Its exit is reported separately, so this error is ignored.
    process.channel.on('error', () => undefined);
    void process.exited.then((exit) => this.#onExit(exit));
    const first = this.#receiveFrame();
    this.ready = first.then(({ payload }) => {
      this.python = workerMessages.ready.decode(payload).python;
    });
    this.ready.catch(() => undefined);
    this.#send({ type: 'start', json: { parent: ownPid, ...start, ...process.start } });
  }

  get waitsForUs(): boolean {
    return this.#pendingReplies > 0 || this.#feeder.isReading;
  }

  readPosition(): WorkerPosition {
    return this.stateFile.readPosition();
  }

  readBegunEnd(): number {
    return this.#begunEnd;
  }

  haltPart(): void {
    this.stateFile.haltPart();
  }

  setLease(untilMs: number): void {
    this.stateFile.setLease(untilMs);
  }

  readRecords(): Buffer {
    return this.stateFile.readRecords();
  }

  requestStop(stage: StopStage): void {
    this.isEnding = true;
    this.stateFile.requestStop(stage);
  }

  cutRun(): void {
    this.#receiver?.cut();
  }

  async inspect(code: ScriptText, folder?: string): Promise<Inspection> {
    this.#send({ type: 'inspect', json: { ...code, folder } });
    return this.#receiveReply('inspected');
  }

  async load(script: ScriptJob): Promise<ScriptFailure | undefined> {
    this.#send({ type: 'load', json: script });
    const { failure } = await this.#receiveReply('loaded');
    return failure ?? undefined;
  }

  async run(work: Work, sink: WorkSink): Promise<RunResult> {
    this.#begunEnd = work.range.from;
    if (this.#exit !== undefined) return { kind: 'gone', exit: this.#exit };
    this.stateFile.reset();
    const receiver = new RunReceiver(work, sink, this.#controls);
    this.#receiver = receiver;
    try {
      this.#send({ type: 'begin', json: toWorkHead(work) });
      if (work.kind === 'map') return await this.#runItems(work, sink, receiver);
      this.#feeder.feed(work, receiver).catch((error: unknown) => receiver.fail(error));
      return await receiver.end;
    } finally {
      this.#receiver = this.#remains = undefined;
    }
  }

  async #runItems(work: Work, sink: WorkSink, receiver: RunReceiver): Promise<RunResult> {
    let inputError: { readonly error: unknown } | undefined;
    // The items that the worker has got keep their outcomes. The next attempt meets the error again, if it lasts.
    this.#feeder.feed(work, receiver).catch((error: unknown) => {
      inputError = { error };
      if (!receiver.ended) this.#send({ type: 'inputEnded' });
    });
    this.#begunEnd = work.range.to;
    const end = await receiver.end;
    // A worker that has sent an invalid frame is still being killed.
    if (end.kind === 'gone') await this.process.exited;
    const { next, isCut } = receiver;
    const records = this.#remains?.records ?? (isCut ? this.stateFile.readRecords() : undefined);
    const isAlive = this.#exit === undefined;
    // After the end of its run, a worker gets no permit.
    const awaitedStart = this.#remains?.awaitedStart ?? (isCut && receiver.awaitsStart);
    const run = { next, mayGoOn: isCut && isAlive && !awaitedStart, awaitedStart };
    this.#begunEnd = findBegunEnd(work.range, this.readPosition(), run);
    if (inputError !== undefined && Math.max(next, this.#begunEnd) === work.range.from) throw inputError.error;
    if (records !== undefined)
      await replayRecords(records, { ...work, range: { from: next, to: this.#begunEnd } }, sink);
    return end;
  }

  #send(message: ExecutorMessage): boolean {
    const { channel } = this.process;
    if (channel.destroyed || channel.writableEnded) return false;
    if (channel.writableLength > unreadBytesMax) {
      this.#rejectWorker(new RangeError(`the worker has not read more than ${unreadBytesMax} bytes`));
      return false;
    }
    channel.cork();
    let isWritable = true;
    for (const chunk of encodeMessage(message)) isWritable = channel.write(chunk);
    channel.uncork();
    return isWritable;
  }

  #receiveFrame(): Promise<Frame> {
    return new Promise((resolve, reject) => {
      if (this.#exit !== undefined) reject(new WorkerExitedError(this.#exit));
      else this.#expect = { resolve, reject };
    });
  }

  /**
   * Receives the reply to a request. Kills the worker if the reply is invalid. @throws WorkerExitedError in this case, or if the worker has
   * exited.
   */
  async #receiveReply<T extends WorkerMessageType>(type: T): Promise<Body<T>> {
    const { letter, decode } = workerMessages[type];
    const reply = await this.#receiveFrame();
    try {
      if (reply.letter === letter) return decode(reply.payload) as Body<T>;
    } catch {
      // Invalid JSON is treated like a reply of the wrong type, below.
    }
    this.process.signal('SIGKILL');
    throw new WorkerExitedError(createProtocolViolation(`an invalid reply of type ${JSON.stringify(reply.letter)}`));
  }

  #sendReply(reply: object | undefined): void {
    this.#pendingReplies -= 1;
    if (reply !== undefined) this.#send({ type: 'reply', json: reply });
  }

  #pause(): void {
    this.#pendingReplies += 1;
    this.process.channel.pause();
  }

  #resume(): void {
    this.#pendingReplies -= 1;
    this.#deliver();
    if (!this.#isPaused) this.process.channel.resume();
  }

  get #isPaused(): boolean {
    return this.#receiver?.paused === true || this.places.isPaused;
  }

  #onData(chunk: Buffer): void {
    this.#reader.push(chunk);
    this.#deliver();
  }

  #deliver(): void {
    try {
      while (!this.#isPaused) {
        const next = this.#reader.takeNext();
        if (next === undefined) return;
        this.#dispatch(next);
      }
    } catch (error) {
      this.#rejectWorker(error);
    }
  }

  #dispatch(next: Frame): void {
    if (this.places.takeFrame(next)) return;
    if (next.letter === workerMessages.helperRequest.letter) return this.#sendHelper(next.payload);
    if (next.letter === workerMessages.ending.letter) {
      this.isEnding = true;
      return;
    }
    if (this.#receiver !== undefined) return this.#receiver.handleFrame(next);
    const expect = this.#expect;
    this.#expect = undefined;
    expect?.resolve(next);
  }

  /** A script can import its first TypeScript file at any time. @throws if the name is unknown, or if the worker has already received the file. */
  #sendHelper(request: Buffer): void {
    const { tool } = workerMessages.helperRequest.decode(request);
    const bytes = this.readHelper(tool);
    if (bytes === undefined || this.#sentHelpers.has(tool))
      throw new TypeError(`an unexpected request for the helper file ${JSON.stringify(tool)}`);
    this.#sentHelpers.add(tool);
    this.#send({ type: 'helper', bytes });
  }

  /**
   * Kills a worker that sent an invalid frame or does not read its input. The script has possibly written to the channel, so later frames
   * cannot be trusted.
   */
  #rejectWorker(error: unknown): void {
    this.process.signal('SIGKILL');
    this.places.tamper(getErrorMessage(error));
    this.#receiver?.tamper(getErrorMessage(error));
    this.#expect?.reject(new WorkerExitedError(createProtocolViolation(getErrorMessage(error))));
    this.#expect = undefined;
  }

  #onExit(exit: Exit): void {
    this.#exit = exit;
    this.#remains = this.#receiver && {
      records: this.stateFile.readRecords(),
      awaitedStart: this.#receiver.awaitsStart,
    };
    this.#expect?.reject(new WorkerExitedError(exit));
    this.#expect = undefined;
    // The rest of the output can arrive later, because child processes may keep the channel open until the reaper has stopped them.
    const { channel } = this.process;
    const endPlaces = this.places.prepareExit(exit);
    const finish = (): void => {
      this.#receiver?.handleExit(exit);
      endPlaces();
    };
    if (channel.readableEnded) finish();
    else callAtEventOrClose(channel, 'end', finish);
  }
}

const ownPid = process.pid;
