import { once } from 'node:events';
import { type LockClient, describeHolder } from '@das/store-client';
import { type Assignment, Fault, type LockHolder, isSpeculative } from '@das/contracts';
import type { ScriptLockReply, ScriptLockRequest } from '@das/workers';
import { type NodeId, assertNever } from '@das/kernel';

/**
 * Requests locks for one attempt, one request at a time. When the attempt ends, its locks need no explicit release, because the store
 * releases them.
 */
export class AttemptLocks {
  /** True after the first request. */
  isUsed = false;
  readonly #holder: LockHolder;
  readonly #isSpeculative: boolean;
  #cancel: ((error: Error) => void) | undefined;
  #last: Promise<unknown> = Promise.resolve();
  #wait = new AbortController();
  /**
   * If the store does not reply to a lock request, it may still have granted the lock. So the lock is released, and this promise resolves
   * after the release.
   * The next request must wait for this promise. Otherwise the release could remove the lock that the next request acquires.
   */
  #released: Promise<void> = Promise.resolve();

  /** `stopSignal` is aborted when the worker no longer waits for replies to its lock requests. */
  constructor(
    private readonly client: LockClient,
    node: NodeId,
    assignment: Assignment,
    private readonly stopSignal: AbortSignal,
  ) {
    const { job, generation, part, attempt } = assignment;
    this.#holder = { kind: 'attempt', job, generation, part, attempt, node };
    this.#isSpeculative = isSpeculative(assignment);
  }

  /**
   * Returns the result of `run`. Rejects as soon as a speculative attempt requests a lock, because a lock shows that the item has effects that
   * must not happen twice. The caller must then stop the worker.
   */
  guard<T>(run: Promise<T>): Promise<T> {
    return this.#isSpeculative ? Promise.race([run, new Promise<never>((_, reject) => (this.#cancel = reject))]) : run;
  }

  /**
   * Sends a lock request of the script. Resolves with a refusal if the store rejects the request or is unavailable. If an earlier request
   * of the script still waits for a lock, cancels the earlier request.
   */
  ask(call: ScriptLockRequest): Promise<ScriptLockReply> {
    if (this.#isSpeculative) return this.#refuse();
    this.isUsed = true;
    this.#wait.abort();
    const wait = new AbortController();
    this.#wait = wait;
    const reply = this.#last.then(() => this.#handle(call, wait.signal));
    this.#last = reply.then(() => this.#released);
    return reply;
  }

  /** Replies only after the worker was stopped, so that the script cannot continue without its lock. */
  async #refuse(): Promise<ScriptLockReply> {
    const reason = 'a speculative attempt is cancelled if it requests a lock';
    this.#cancel?.(new Error(reason));
    if (!this.stopSignal.aborted) await once(this.stopSignal, 'abort');
    return { refusal: 'over', reason };
  }

  async #handle(call: ScriptLockRequest, cancelSignal: AbortSignal): Promise<ScriptLockReply> {
    try {
      switch (call.op) {
        case 'acquire':
          return await this.#acquire(call, AbortSignal.any([cancelSignal, this.stopSignal]));
        case 'renew':
          return await this.#renew(call);
        case 'release':
          await this.client.release({ name: call.name, holder: this.#holder, fence: call.fence });
          return { released: true };
        default:
          return assertNever(call);
      }
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      return { refusal: call.op === 'renew' ? 'lost' : 'timeout', reason: describeUnknownState(call.name, error) };
    }
  }

  async #acquire(call: ScriptLockRequest & { op: 'acquire' }, stop: AbortSignal): Promise<ScriptLockReply> {
    const { name, ttlMs, waitMs } = call;
    const request = { name, holder: this.#holder, ttlMs };
    const reply = await this.client.acquire(request, waitMs, stop).catch((error: unknown) => {
      // The script gets a refusal, although the store may have granted the lock. Release the lock, so that others can acquire it.
      this.#released = this.client.releaseUncertain(request);
      throw error;
    });
    if (reply.outcome === 'acquired') return { fence: reply.fence };
    if (reply.outcome === 'held')
      return {
        refusal: 'timeout',
        reason: `the lock was not acquired within ${waitMs / 1_000} s: ${describeHolder(name, reply)}`,
      };
    return { refusal: 'over', reason: `the attempt has ended, so it cannot acquire the lock ${name}` };
  }

  async #renew({ name, fence, ttlMs }: ScriptLockRequest & { op: 'renew' }): Promise<ScriptLockReply> {
    const reply = await this.client.renew({ name, holder: this.#holder, fence, ttlMs });
    if (reply.outcome === 'renewed') return { fence: reply.fence };
    return {
      refusal: 'lost',
      reason: `the lock ${name} was lost: its TTL expired, or the attempt has ended`,
    };
  }
}

const describeUnknownState = (name: string, { message }: Fault): string =>
  `the state of the lock ${name} is unknown: ${message}`;
