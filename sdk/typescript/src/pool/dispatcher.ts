import { once } from 'node:events';
import { Condition } from '@das/api-client';
import { api } from '@das/contracts';
import { yieldTurn } from '@das/platform/basics';
import type { Connection } from '../connection.js';
import { QueueFullError } from '../errors.js';
import type { StartedJob } from '../launcher.js';
import type { PoolOptions } from '../types.js';
import { Call } from './call.js';
import type { Caller } from './caller.js';
import { captureContext } from './job-values.js';
import { LoadPauses } from './load-pauses.js';
import { defaultStartMs, waitForStart } from './pool-start.js';
import { ReadinessCheck } from './readiness.js';
import { SendLimit } from './send-limit.js';
import type { Session } from './session.js';
import { Sessions } from './sessions.js';
import { startCallName } from './wire.js';

const defaultMaxQueue = 100_000;
/** Maximum size of the arguments of all unsettled calls. A single call may be larger. */
const queueBytesMax = 2 ** 30;
/** A call fails if this many sessions have ended without its result. */
const sendsMax = 5;
/** If a call still runs this long after its abort (ms), its worker is stopped, so that a call that hangs does not keep a slot. */
const abortedMsMax = 5_000;
/** While calls wait in the client, the slots of the cluster are counted again after this time (ms). */
const recountMs = 5_000;

const createClosedError = (): Error => new DOMException('the pool is closed', 'AbortError');

/** Queues the calls of a pool, and sends them to its sessions. It keeps the program alive only while a call is unsettled. */
export class Dispatcher implements Caller {
  readonly #closed = new AbortController();
  /** Resolves when the pool accepts no calls, and has none left. */
  readonly closed = once(this.#closed.signal, 'abort');
  readonly #changes = new Condition(new AbortController().signal);
  readonly #limit = new SendLimit();
  readonly #sessions: Sessions;
  readonly #pauses: LoadPauses;
  readonly #readiness: ReadinessCheck;
  readonly #unsettled = new Set<Call>();
  /** The calls that no session has, the oldest first. */
  #unsent = new Set<Call>();
  readonly #workerListeners = new Set<() => void>();
  #bytes = 0;
  #countedAtMs = -Infinity;
  #dispatching: Promise<void> | undefined;
  #isClosing = false;

  constructor(
    private readonly connection: Connection,
    startJob: (signal: AbortSignal) => Promise<StartedJob>,
    private readonly options: PoolOptions,
    private readonly warn: (message: string) => void = connection.note,
  ) {
    this.#pauses = new LoadPauses(connection.clock, () => this.#changes.notify());
    this.#readiness = new ReadinessCheck(connection, async () => {
      if (this.#isClosing) throw createClosedError();
      return this.#enqueue(startCallName, []).result;
    });
    this.#sessions = new Sessions(connection, () => startJob(this.#closed.signal), {
      onOutcome: () => this.#countOutcome(),
      onLoaded: () => {
        this.#pauses.reset();
        this.#readiness.noteLoaded();
      },
      onLoadFailed: (error) => this.#countLoadFailure(error),
      onEnd: (session) => this.#putBack(session),
    });
  }

  get callsMax(): number {
    return this.#limit.calculate(this.connection.clock.monotonic());
  }

  watchWorkers(listener: () => void): () => void {
    this.#workerListeners.add(listener);
    return () => void this.#workerListeners.delete(listener);
  }

  async start(providers: readonly string[], waitMs = defaultStartMs): Promise<boolean> {
    if (this.#isClosing) throw createClosedError();
    if (!(waitMs >= 0 && waitMs < 2 ** 31)) throw new RangeError('the time for the start must be 0 to 2147483647 ms');
    const { connection, warn, options } = this;
    const pool = { name: options.name ?? 'pool', connection, warn, findJob: () => this.#sessions.current?.jobId };
    return waitForStart(pool, this.#enqueue(startCallName, providers).result, waitMs);
  }

  async findObstacle(timeoutMs: number): Promise<string | undefined> {
    const obstacle = this.#isClosing ? 'it is closed' : await this.#readiness.findObstacle(timeoutMs);
    return obstacle && `the pool ${this.options.name ?? 'pool'} is not ready: ${obstacle}`;
  }

  async call(name: string, args: readonly unknown[], signal?: AbortSignal): Promise<unknown> {
    if (this.#isClosing) throw createClosedError();
    signal?.throwIfAborted();
    const call = this.#enqueue(name, args);
    const release = this.connection.hold();
    const abort = (): void => this.#abort(call, signal?.reason);
    signal?.addEventListener('abort', abort);
    try {
      return await call.result;
    } finally {
      signal?.removeEventListener('abort', abort);
      release();
    }
  }

  /** Completes the jobs of an idle pool, and waits for their last output. The next call starts a new session. */
  async endSessions(): Promise<void> {
    const release = this.connection.hold('clean-up');
    this.#dropStarts();
    this.#sessions.retire();
    await this.#sessions.waitForAll();
    release();
  }

  async close(graceMs: number): Promise<void> {
    const release = this.connection.hold('clean-up');
    const reason = createClosedError();
    this.#isClosing = true;
    this.#dropStarts();
    const cancel = this.connection.clock.callAfter(graceMs, () => {
      for (const call of this.#unsettled) call.reject(reason);
    });
    await this.#changes.waitUntil(() => this.#unsettled.size === 0);
    cancel();
    this.#closed.abort(reason);
    this.#pauses.reset();
    await this.#dispatching;
    await this.endSessions();
    release();
  }

  /** A start that still waits for a slot must not delay the end of the program. */
  #dropStarts(): void {
    for (const call of this.#unsettled) if (call.name === startCallName) call.reject(createClosedError());
  }

  #enqueue(name: string, args: readonly unknown[]): Call {
    const { maxQueue = defaultMaxQueue } = this.options;
    if (this.#unsettled.size >= maxQueue) throw new QueueFullError(`${maxQueue} calls (the option maxQueue)`);
    if (this.#bytes >= queueBytesMax) throw new QueueFullError('calls with 1 GiB of arguments');
    const context = name === startCallName ? undefined : captureContext();
    const call = new Call(name, args, (settled) => this.#forget(settled), context);
    this.#unsettled.add(call);
    this.#unsent.add(call);
    this.#bytes += call.bytes;
    this.#dispatching ??= this.#dispatch();
    return call;
  }

  #forget(call: Call): void {
    this.#unsettled.delete(call);
    this.#unsent.delete(call);
    this.#bytes -= call.bytes;
    this.#sessions.endFinished();
    this.#changes.notify();
  }

  #abort(call: Call, reason: unknown): void {
    call.reject(reason);
    if (call.sends > 0) this.connection.clock.callAfter(abortedMsMax, () => this.#sessions.abort(call));
  }

  /** If the module is broken, the waiting calls fail too. Otherwise each of them would wait for a pause and a worker of its own. */
  #countLoadFailure(error: unknown): void {
    this.#readiness.noteLoadFailure(error);
    if (this.#pauses.countFailure()) for (const call of this.#unsent) call.reject(error);
  }

  #countOutcome(): void {
    this.#limit.countOutcome(this.connection.clock.monotonic());
    this.#changes.notify();
  }

  /** The calls of an ended session go before all others. */
  #putBack({ calls }: Session): void {
    const error = new Error(`${sendsMax} jobs in a row ended before they had run this call; see \`das jobs --all\``);
    for (const call of calls) if (call.sends >= sendsMax) call.reject(error);
    this.#unsent = new Set([...[...calls].filter(({ isSettled }) => !isSettled), ...this.#unsent]);
    if (this.#unsent.size > 0) this.#dispatching ??= this.#dispatch();
    this.#changes.notify();
  }

  /** Runs until no call is unsent. If no job can be started, the calls that have waited for it fail, and later calls try again. */
  async #dispatch(): Promise<void> {
    // Calls that are made together leave in one request.
    for (await yieldTurn(); this.#unsent.size > 0; await yieldTurn()) {
      try {
        if (this.#unsent.size >= this.#countRoom()) await this.#countWorkers();
        const session = await this.#sessions.open();
        session.send(this.#take(this.#countRoom()));
        await this.#waitForRoom();
      } catch (thrown) {
        for (const call of this.#unsent) call.reject(thrown);
      }
    }
    this.#dispatching = undefined;
  }

  #countRoom(): number {
    if (this.#pauses.isPausing) return 0;
    // Each job obeys the option `concurrency` only for itself.
    const older = this.options.concurrency === undefined ? 0 : this.#sessions.countOlderCalls();
    const callsMax = older === 0 ? this.callsMax : this.#limit.workers - older;
    return callsMax - (this.#sessions.current?.calls.size ?? 0);
  }

  #take(count: number): Call[] {
    const calls: Call[] = [];
    for (const call of this.#unsent) {
      if (calls.length >= count) break;
      this.#unsent.delete(call);
      call.sends += 1;
      calls.push(call);
    }
    return calls;
  }

  /** The wait also ends for the next count of the workers, because a machine may have joined. */
  async #waitForRoom(): Promise<void> {
    let isDue = false;
    const cancel = this.connection.clock.callAfter(recountMs, () => {
      isDue = true;
      this.#changes.notify();
    });
    await this.#changes.waitUntil(() => isDue || this.#unsent.size === 0 || this.#countRoom() > 0);
    cancel();
  }

  async #countWorkers(): Promise<void> {
    const now = this.connection.clock.monotonic();
    if (now - this.#countedAtMs < recountMs) return;
    this.#countedAtMs = now;
    const { nodes } = await this.connection.call(api.listNodes, {}, { signal: this.#closed.signal });
    const slots = nodes.reduce((sum, node) => sum + (node.state === 'alive' ? node.slots : 0), 0);
    const { concurrency = Math.max(slots, 1), itemsPerSlot = 1 } = this.options;
    this.#limit.workers = concurrency * itemsPerSlot;
    for (const listener of this.#workerListeners) listener();
  }
}
