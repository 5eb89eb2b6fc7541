import { once } from 'node:events';
import { Condition } from '@das/api-client';
import { api } from '@das/contracts';
import type { Connection } from '../connection.js';
import { QueueFullError } from '../errors.js';
import type { StartedJob } from '../launcher.js';
import type { PoolCallOptions, PoolOptions } from '../types.js';
import { CallQueue, recountMs } from './call-queue.js';
import { Call } from './call.js';
import type { Caller } from './caller.js';
import { captureContext } from './job-values.js';
import { LoadPauses } from './load-pauses.js';
import { defaultStartMs, waitForStart } from './pool-start.js';
import { ReadinessCheck } from './readiness.js';
import { SendLimit } from './send-limit.js';
import type { Sessions } from './sessions.js';
import { TenantTurns } from './tenant-turns.js';
import { startCallName } from './wire.js';

const defaultMaxQueue = 100_000;
/** Maximum size of the arguments of all unsettled calls. A single call may be larger. */
const queueBytesMax = 2 ** 30;
/** If a call still runs this long after its abort (ms), its worker is stopped, so that a call that hangs does not keep a slot. */
const abortedMsMax = 5_000;

const createClosedError = (): Error => new DOMException('the pool is closed', 'AbortError');

/** Accepts the calls of a pool. A job has one tenant, so each tenant gets its own queue. It keeps the program alive only while a call is unsettled. */
export class Dispatcher implements Caller {
  readonly #closed = new AbortController();
  /** Resolves when the pool accepts no calls, and has none left. */
  readonly closed = once(this.#closed.signal, 'abort');
  readonly #changes = new Condition(new AbortController().signal);
  readonly #limit = new SendLimit();
  /** The queue of the calls without a tenant. */
  readonly #main: CallQueue;
  readonly #ofTenants = new Map<string, CallQueue>();
  /** It includes the queues of idle tenants until their sessions have ended. */
  readonly #queues = new Set<CallQueue>();
  readonly #turns = new TenantTurns(this.#closed.signal);
  readonly #pauses: LoadPauses;
  readonly #readiness: ReadinessCheck;
  readonly #unsettled = new Map<Call, CallQueue>();
  readonly #workerListeners = new Set<() => void>();
  #bytes = 0;
  #countedAtMs = -Infinity;
  #isClosing = false;

  constructor(
    private readonly connection: Connection,
    private readonly startJob: (signal: AbortSignal, tenant: string | undefined) => Promise<StartedJob>,
    private readonly options: PoolOptions & { readonly hasModule?: boolean },
    private readonly warn: (message: string) => void = connection.note,
  ) {
    this.#pauses = new LoadPauses(connection.clock, () => this.#wakeQueues());
    this.#readiness = new ReadinessCheck(connection, async () => {
      if (this.#isClosing) throw createClosedError();
      return this.#enqueue(startCallName, []).result;
    });
    this.#main = this.#openQueue(undefined);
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
    const pool = { name: options.name ?? 'pool', connection, warn, findJob: () => this.#main.sessions.current?.jobId };
    return waitForStart(pool, this.#enqueue(startCallName, providers).result, waitMs);
  }

  async findObstacle(timeoutMs: number): Promise<string | undefined> {
    const obstacle = this.#isClosing ? 'it is closed' : await this.#readiness.findObstacle(timeoutMs);
    return obstacle && `the pool ${this.options.name ?? 'pool'} is not ready: ${obstacle}`;
  }

  async call(name: string, args: readonly unknown[], { signal, tenant }: PoolCallOptions): Promise<unknown> {
    if (this.#isClosing) throw createClosedError();
    signal?.throwIfAborted();
    const call = this.#enqueue(name, args, tenant);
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
    await Promise.all(this.#queues.values().map((queue) => queue.endSessions()));
    release();
  }

  async close(graceMs: number): Promise<void> {
    const release = this.connection.hold('clean-up');
    const reason = createClosedError();
    this.#isClosing = true;
    this.#dropStarts();
    const cancel = this.connection.clock.callAfter(graceMs, () => {
      for (const call of this.#unsettled.keys()) call.reject(reason);
    });
    await this.#changes.waitUntil(() => this.#unsettled.size === 0);
    cancel();
    this.#closed.abort(reason);
    this.#pauses.reset();
    await Promise.all(this.#queues.values().map((queue) => queue.close()));
    release();
  }

  /** A start that still waits for a slot must not delay the end of the program. */
  #dropStarts(): void {
    for (const call of this.#unsettled.keys()) if (call.name === startCallName) call.reject(createClosedError());
  }

  #enqueue(name: string, args: readonly unknown[], tenant?: string): Call {
    const { maxQueue = defaultMaxQueue } = this.options;
    if (this.#unsettled.size >= maxQueue) throw new QueueFullError(`${maxQueue} calls (the option maxQueue)`);
    if (this.#bytes >= queueBytesMax) throw new QueueFullError('calls with 1 GiB of arguments');
    const context = name === startCallName ? undefined : captureContext(this.options.hasModule);
    const call = new Call(name, args, (settled) => this.#forget(settled), context);
    const queue = tenant === undefined ? this.#main : (this.#ofTenants.get(tenant) ?? this.#openQueue(tenant));
    this.#unsettled.set(call, queue);
    this.#bytes += call.bytes;
    queue.add(call);
    return call;
  }

  #openQueue(tenant: string | undefined): CallQueue {
    const queue: CallQueue = new CallQueue(this.connection, {
      startJob: () => this.startJob(this.#closed.signal, tenant),
      findCallsMax: (sessions) => this.#findCallsMax(sessions),
      countWorkers: () => this.#countWorkers(),
      onOutcome: () => this.#limit.countOutcome(this.connection.clock.monotonic()),
      onLoaded: () => {
        this.#pauses.reset();
        this.#readiness.noteLoaded();
      },
      onLoadFailed: (error) => this.#countLoadFailure(error),
      ...(tenant !== undefined && { turns: this.#turns, onIdle: () => void this.#dropQueue(tenant, queue) }),
    });
    this.#queues.add(queue);
    if (tenant !== undefined) this.#ofTenants.set(tenant, queue);
    return queue;
  }

  async #dropQueue(tenant: string, queue: CallQueue): Promise<void> {
    this.#ofTenants.delete(tenant);
    await queue.close();
    this.#queues.delete(queue);
  }

  #wakeQueues(): void {
    for (const { changes } of this.#queues) changes.notify();
  }

  #forget(call: Call): void {
    const queue = this.#unsettled.get(call)!;
    this.#unsettled.delete(call);
    this.#bytes -= call.bytes;
    queue.forget(call);
    this.#changes.notify();
  }

  #abort(call: Call, reason: unknown): void {
    const queue = this.#unsettled.get(call);
    call.reject(reason);
    if (call.sends > 0) this.connection.clock.callAfter(abortedMsMax, () => queue?.sessions.abort(call));
  }

  /** If the module is broken, the waiting calls fail too. Otherwise each of them would wait for a pause and a worker of its own. */
  #countLoadFailure(error: unknown): void {
    this.#readiness.noteLoadFailure(error);
    if (this.#pauses.countFailure()) for (const queue of this.#queues) queue.rejectUnsent(error);
  }

  #findCallsMax(sessions: Sessions): number {
    if (this.#pauses.isPausing) return 0;
    // Each job obeys the option `concurrency` only for itself.
    const older = this.options.concurrency === undefined ? 0 : sessions.countOlderCalls();
    return older === 0 ? this.callsMax : this.#limit.workers - older;
  }

  async #countWorkers(): Promise<void> {
    const now = this.connection.clock.monotonic();
    if (now - this.#countedAtMs < recountMs) return;
    this.#countedAtMs = now;
    const { nodes } = await this.connection.call(api.listNodes, {}, { signal: this.#closed.signal });
    const slots = nodes.reduce((sum, node) => sum + (node.state === 'alive' ? node.slots : 0), 0);
    const { concurrency = Math.max(slots, 1), itemsPerSlot = 1 } = this.options;
    this.#limit.workers = concurrency * itemsPerSlot;
    this.#wakeQueues();
    for (const listener of this.#workerListeners) listener();
  }
}
