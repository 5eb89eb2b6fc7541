/* The quotas and start times of a cluster, imitated for a test. All waits use the global timers, so a test can replace them. */
import {
  type JobOptions,
  type Quota,
  type Waiting,
  calculateStartGapMs,
  describeQuota,
  findLine,
  listQuotas,
} from '@das/contracts';
import { type Cancel, type Clock, getBackoffMs } from '@das/kernel';
import { pausesMax, readPause } from '../../retry.js';

/** The pause of a `Retry` without `after` doubles between these values, as in a cluster (ms). */
const pauseMsMin = 1_000;
const pauseMsMax = 60_000;

/** Holds work back. It stands for a quota, the rate of a job, its start time, or the order of a tenant's jobs. */
export class Limit {
  values: Omit<Quota, 'key'> = {};
  running = 0;
  /** Nothing starts before this time (ms since 1970). */
  notBefore = 0;

  constructor(readonly explain: (notBefore: number) => Waiting) {}

  /** Returns the time of the next start, which is infinite while the limit is full. */
  findStart(): number {
    return this.running >= (this.values.concurrency ?? Infinity) ? Infinity : this.notBefore;
  }
}

const createQuota = (key: string): Limit =>
  new Limit(() => ({ code: 'quota', text: `It waits for ${describeQuota(key)}.` }));

/** Starts work in the order of its arrival, as soon as all its limits permit it. */
export class LocalQuotas {
  readonly #quotas = new Map<string, Limit>();
  readonly #lines = new Map<string, Limit>();
  readonly #waiting = new Map<() => void, readonly Limit[]>();
  #cancelTimer: Cancel | undefined;

  constructor(private readonly clock: Clock) {}

  /** Gives the quotas of a new job or call their values. Returns its limits, the first of which it can pause. */
  register(options: Pick<JobOptions, 'quotas' | 'tenant' | 'perTenant' | 'rate'>): Limit[] {
    const quotas = listQuotas(options).map(({ key, ...values }) =>
      Object.assign(this.#quotas.getOrInsertComputed(key, createQuota), { values }),
    );
    const own = new Limit(() => ({ code: 'rate', text: `Its rate is ${options.rate}.` }));
    own.values = { rate: options.rate };
    this.review();
    return [...quotas, own];
  }

  /** Returns the limit that a whole job holds, if the jobs of its tenant must run in order. */
  listLines(options: Pick<JobOptions, 'quotas' | 'tenant' | 'perTenant'>): Limit[] {
    const key = findLine({ options, input: {} });
    if (key === undefined) return [];
    return [Object.assign(this.#lines.getOrInsertComputed(key, createQuota), { values: { concurrency: 1 } })];
  }

  /** Runs `work` when the limits permit it. @throws the reason of the signal, if it aborts before that; the error of `work`. */
  async run<T>(limits: readonly Limit[], signal: AbortSignal, work: () => Promise<T>): Promise<T> {
    signal.throwIfAborted();
    const { promise, resolve: start, reject } = Promise.withResolvers<void>();
    const abort = (): void => {
      if (this.#waiting.delete(start)) reject(signal.reason);
      this.review();
    };
    signal.addEventListener('abort', abort);
    this.#waiting.set(start, limits);
    this.review();
    await promise.finally(() => signal.removeEventListener('abort', abort));
    try {
      return await work();
    } finally {
      for (const limit of limits) limit.running -= 1;
      this.review();
    }
  }

  /** Pauses the first limit if `thrown` asks for it and its item has had fewer than the maximum of `pauses`. Returns whether it has. */
  pause([first]: readonly Limit[], thrown: unknown, pauses: number): boolean {
    const pause = readPause(thrown);
    if (pause === undefined || first === undefined || pauses >= pausesMax) return false;
    const pauseMs = pause.pauseMs ?? getBackoffMs(pauseMsMin, pauses, pauseMsMax);
    first.notBefore = Math.max(first.notBefore, this.clock.now() + pauseMs);
    return true;
  }

  /** Returns why the work with this list of limits waits, if it does. */
  explain(limits: readonly Limit[]): Waiting | undefined {
    if (!this.#waiting.values().some((waiting) => waiting === limits)) return undefined;
    const limit = limits.find((one) => one.findStart() > this.clock.now());
    return limit?.explain(limit.notBefore);
  }

  /** Starts the work that may start. Must be called after a limit has changed. */
  review(): void {
    const now = this.clock.now();
    let nextAt = Infinity;
    for (const [start, limits] of this.#waiting) {
      const at = Math.max(...limits.map((limit) => limit.findStart()));
      if (at > now) {
        nextAt = Math.min(nextAt, at);
        continue;
      }
      for (const limit of limits) {
        limit.running += 1;
        if (limit.values.rate !== undefined) limit.notBefore = now + calculateStartGapMs(limit.values.rate);
      }
      this.#waiting.delete(start);
      start();
    }
    this.#cancelTimer?.();
    this.#cancelTimer = nextAt === Infinity ? undefined : this.clock.callAfter(nextAt - now, () => this.review());
  }
}
