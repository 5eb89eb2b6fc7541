/** Locks for scripts: `await das.lock(name)`. The executor requests the lock from the store, and the script waits for the reply. */

const namePattern = /^[A-Za-z0-9][A-Za-z0-9._:-]{0,127}$/;
const ttlBounds = { low: 0.1, high: 3600 };
const waitBounds = { low: 0, high: 3600 };
const heldMax = 64;

/** The lock cannot be acquired. */
export class LockError extends Error {
  name = this.constructor.name;
}
/** The lock was not acquired in time. The message names the current holder, or the service that did not reply. */
export class LockTimeout extends LockError {}
/** The lock is no longer held, because its TTL has expired. */
export class LockLost extends LockError {}

/**
 * The locks of the running part. `run` is the number of the part in this worker. Each lock object stores this number, so that an object
 * from an earlier part cannot release a lock of a later part.
 */
export class Locks {
  run = 0;
  running = false;
  /** True while the part runs several items at once. */
  isShared = false;
  held = new Map();

  /** `onRequest` is called before each request for a lock. */
  constructor(channel, onRequest) {
    this.channel = channel;
    this.onRequest = onRequest;
  }

  begin(isShared) {
    this.isShared = isShared;
    this.run += 1;
    this.running = true;
    this.held.clear();
  }

  /**
   * Forgets the locks at the end of a part. The part possibly still holds some of them. The store releases these when it commits the part's
   * output.
   */
  end() {
    this.running = false;
    this.held.clear();
  }

  /**
   * `lock(name, {ttl, wait, signal})` acquires a lock and returns it. If the last argument is a function, runs the function with the lock
   * and then releases the lock.
   */
  lock = async (name, ...more) => {
    const use = typeof more.at(-1) === 'function' ? more.pop() : undefined;
    const lock = await this.#acquire(name, more[0] ?? {});
    if (use === undefined) return lock;
    try {
      return await use(lock);
    } finally {
      lock.release();
    }
  };

  async #acquire(name, { ttl = 30, wait = 60, signal }) {
    const question = {
      op: 'acquire',
      name: checkName(name),
      ttlMs: ms('ttl', ttl, ttlBounds),
      waitMs: ms('wait', wait, waitBounds),
    };
    if (!this.running)
      throw new LockError('das.lock works only while a function of the script runs, not while the script is imported');
    if (this.isShared)
      throw new LockError('a lock belongs to the whole worker, so das.lock in map needs --items-per-slot 1');
    if (this.held.has(name)) throw new LockError(`this worker already holds the lock ${name}`);
    if (this.held.size >= heldMax) throw new LockError(`a worker can hold at most ${heldMax} locks at a time`);
    signal?.throwIfAborted();
    this.onRequest();
    const lock = new Lock(this, name, question.ttlMs);
    // The lock is registered before the reply arrives, so that the part cannot request the same lock twice.
    this.held.set(name, lock);
    try {
      lock.fence = fenceOf(await this.#answer(question, signal));
      return lock;
    } catch (thrown) {
      if (this.held.get(name) === lock) this.held.delete(name);
      throw thrown;
    }
  }

  async #answer(question, signal) {
    const { answered, drop } = this.channel.ask(question);
    if (signal === undefined) return answered;
    let stop;
    const aborted = new Promise((_, reject) => {
      stop = () => reject(signal.reason);
      signal.addEventListener('abort', stop);
    });
    answered.catch(() => undefined);
    try {
      return await Promise.race([answered, aborted]);
    } catch (thrown) {
      drop();
      // The store can still grant the lock after this error. In that case, this request releases it.
      this.channel.tell({ op: 'release', name: question.name });
      throw thrown;
    } finally {
      signal.removeEventListener('abort', stop);
    }
  }
}

/** One lock. `fence` is its fencing token. Every later holder gets a higher token, even if an earlier holder crashed. */
class Lock {
  fence;
  #locks;
  #run;
  #ttlMs;

  constructor(locks, name, ttlMs) {
    this.name = name;
    this.#locks = locks;
    this.#run = locks.run;
    this.#ttlMs = ttlMs;
  }

  get #held() {
    return this.#locks.run === this.#run && this.#locks.held.get(this.name) === this;
  }

  /**
   * Sets a new TTL in seconds, which starts now. The default is the TTL with which the lock was acquired. @throws LockLost if the lock has
   * already expired.
   */
  async renew(ttl) {
    const ttlMs = ttl === undefined ? this.#ttlMs : ms('ttl', ttl, ttlBounds);
    if (!this.#held) throw new LockLost(`the lock ${this.name} is not held`);
    const question = { op: 'renew', name: this.name, fence: this.fence, ttlMs };
    fenceOf(await this.#locks.channel.ask(question).answered);
  }

  release() {
    if (!this.#held) return;
    this.#locks.held.delete(this.name);
    this.#locks.channel.tell({ op: 'release', name: this.name, fence: this.fence });
  }

  /** Releases the lock at the end of a `using` or `await using` block. */
  [Symbol.dispose]() {
    this.release();
  }
  async [Symbol.asyncDispose]() {
    this.release();
  }
}

function fenceOf(answer) {
  if ('fence' in answer) return answer.fence;
  const Kind = { timeout: LockTimeout, lost: LockLost }[answer.refusal] ?? LockError;
  throw new Kind(answer.reason ?? 'the lock cannot be acquired');
}

function checkName(name) {
  if (typeof name === 'string' && namePattern.test(name)) return name;
  throw new RangeError(
    `das.lock: a name must have 1 to 128 letters, digits, ".", "_", ":" or "-" and start with a letter or digit; received ${JSON.stringify(name)?.slice(0, 200)}`,
  );
}

function ms(what, seconds, { low, high }) {
  if (typeof seconds === 'number' && low <= seconds && seconds <= high) return Math.round(seconds * 1000);
  throw new RangeError(
    `das.lock: ${what} must be a number of seconds from ${low} to ${high}, not ${String(seconds).slice(0, 100)}`,
  );
}
