import { type Assignment, type RequestOf, appendCommandOutput } from '@das/contracts';
import { type Clock, type NodeId, tryOr } from '@das/kernel';
import { type StoreClient, RefusedError } from '@das/store-client';
import type { PooledWorker } from '@das/workers';
import { z } from 'zod';
import type { StartMarkers } from './start-markers.js';
import { sleep } from '@das/platform';
import { type MaskedStream, noMask } from '@das/environments';
import { OutputFile, type OutputPage } from './output-file.js';

/** Interval at which new output is sent to the store (ms). */
const sendEveryMs = 100;
/**
 * Time to wait for the store after a command was stopped (ms). If the store accepts no output in this time, the remaining output is
 * dropped.
 */
const lastOutputMs = 10_000;
/** Default limit of a command's output (bytes). */
const outputBytesDefault = 1024 ** 3;

const resultSchema = z.object({
  exitCode: z.int().min(0).max(255).optional(),
  signal: z.string().max(20).optional(),
  cpuMs: z.number().min(0),
  memoryBytes: z.number().min(0),
});
/** How a command ended. */
export type CommandResult = z.infer<typeof resultSchema>;

interface CommandContext {
  readonly node: NodeId;
  readonly clock: Clock;
  readonly store: StoreClient;
  readonly markers: StartMarkers;
}
type RunState = NonNullable<RequestOf<typeof appendCommandOutput>['run']>;

/** The execution of a command that runs once, with its start marker, its output and its result. */
export class CommandRun {
  readonly #output: OutputFile;
  readonly #stopped = new AbortController();
  #worker: PooledWorker | undefined;
  #stderr: MaskedStream | undefined;
  #startedMs: number | undefined;
  #endedMs: number | undefined;
  #result: CommandResult | undefined;
  #sending: Promise<void> | undefined;
  readonly #ended = new AbortController();
  /** Called each time the store has accepted output. */
  #onAccepted: () => void = () => undefined;

  constructor(
    private readonly context: CommandContext,
    private readonly assignment: Assignment,
    outputBytesMax: number | undefined,
  ) {
    const path = context.markers.getOutputPath(assignment);
    this.#output = new OutputFile(path, outputBytesMax ?? outputBytesDefault, (held) => this.#worker?.holdOutput(held));
  }

  /** The result of the command. Undefined if it has not ended, or if its worker was killed. */
  get result(): CommandResult | undefined {
    return this.#result;
  }

  /** Receives the result from the worker. @throws if the message is not valid. */
  report(message: Uint8Array): void {
    this.#result = resultSchema.parse(JSON.parse(Buffer.from(message).toString()));
  }

  /**
   * Marks the attempt and starts to send the output of the worker. The command must run only if this function returns true. Returns false
   * if the command may have started in an earlier run. `mask` applies only to standard error, because standard output is the result.
   * @throws Error if the attempt was already returned to the leader, or if the disk rejects the marker.
   */
  start(worker: PooledWorker, mask = noMask): boolean {
    if (!this.context.markers.mark(this.assignment)) {
      if (this.preventStart()) throw new Error('the node had already returned the command');
      return false;
    }
    this.#worker = worker;
    const stderr = (this.#stderr = mask.createStream('latin1'));
    worker.onBytes = (stream, chunk) =>
      stream === 'stdout' ? this.#output.add(stream, chunk) : this.#addStderr(stderr.add(chunk.toString('latin1')));
    this.#startedMs = this.context.clock.monotonic();
    this.#sending = this.#send();
    this.#sending.catch(() => undefined);
    return true;
  }

  #addStderr(bytes = ''): void {
    if (bytes !== '') this.#output.add('stderr', Buffer.from(bytes, 'latin1'));
  }

  /** Ensures that the attempt never starts. Returns false if it may have started already. Can be called more than once. */
  preventStart(): boolean {
    // With a full or broken disk, this node cannot guarantee that the command never starts.
    return tryOr(() => this.context.markers.preventStart(this.assignment), false);
  }

  /** Call this when the worker was killed. Resolves when all processes of the command have ended and all output is in the file. */
  async end(): Promise<void> {
    if (this.#endedMs !== undefined || this.#worker === undefined) return;
    await this.#worker.waitUntilDrained();
    this.#addStderr(this.#stderr?.end());
    await this.#output.flush();
    this.#endedMs = this.context.clock.monotonic();
    this.#ended.abort();
  }

  /**
   * Resolves when the store has all output and the result.
   * @throws Fault if the store permanently rejects the output or the result.
   */
  async waitUntilSent(): Promise<void> {
    await this.#sending;
  }

  /** Like {@link waitUntilSent}, but gives up if the store accepts nothing for {@link lastOutputMs}. */
  async abandon(): Promise<void> {
    const startTimer = () => this.context.clock.callAfter(lastOutputMs, () => this.#stopped.abort());
    let cancel = startTimer();
    this.#onAccepted = () => {
      cancel();
      cancel = startTimer();
    };
    await this.#sending?.catch(() => undefined);
    cancel();
  }

  /** Sends the output and the state of the command to the store, until the command has ended and everything is stored. */
  async #send(): Promise<void> {
    try {
      await this.#append({ from: 0, stdoutBytes: 0, raw: new Uint8Array(), isLast: false }, this.#getState());
      for (;;) {
        // First check whether the command has ended, and then read the page. Otherwise the command could write its last output between the
        // two steps, and this output would be lost.
        const hasEnded = this.#endedMs !== undefined;
        const page = await this.#output.read();
        const isLast = hasEnded && page.isLast;
        if (page.raw.length > 0 || isLast) await this.#append(page, isLast ? this.#getState() : undefined);
        if (isLast) return;
        this.#output.confirm(page);
        if (page.isLast) await sleep(this.context.clock, sendEveryMs, this.#ended.signal);
      }
    } finally {
      await this.#output.delete().catch(() => undefined);
    }
  }

  async #append({ from, stdoutBytes, raw }: OutputPage, run?: RunState): Promise<void> {
    const { job } = this.assignment;
    const request = { job, from, stdoutBytes, run };
    const { body } = await this.context.store.askUntilReply(appendCommandOutput, request, this.#stopped.signal, raw);
    if (body.outcome === 'jobDeleted') throw new RefusedError('jobEnded');
    this.#onAccepted();
  }

  #getState(): RunState {
    const now = this.context.clock.monotonic();
    const started = { node: this.context.node, startedAgoMs: now - (this.#startedMs ?? now) };
    if (this.#endedMs === undefined) return started;
    const { droppedBytes } = this.#output;
    return {
      ...started,
      endedAgoMs: now - this.#endedMs,
      ...(this.#result ?? { signal: 'SIGKILL' }),
      ...(droppedBytes > 0 ? { droppedBytes } : {}),
    };
  }
}
