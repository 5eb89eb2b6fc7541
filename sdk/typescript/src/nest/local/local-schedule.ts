import {
  Fault,
  type JobOptions,
  type JobView,
  checkStart,
  checkTenant,
  createFieldFault,
  explainDelay,
  jobOptionsSchema,
  parseValid,
} from '@das/contracts';
import { type Clock, parseTime, toIsoString } from '@das/kernel';
import type { PoolSubmitOptions, StartTime } from '../../types.js';
import { Limit, type LocalQuotas } from './local-quotas.js';
import { toProblemError } from './local-replies.js';

/** The options that decide when the items of a local job start. */
export type Schedule = Pick<JobOptions, 'quotas' | 'tenant' | 'perTenant' | 'rate' | 'delayMs' | 'startAt'>;

/** Returns these options as a cluster would receive them. @throws ProblemError, as from a cluster. */
export function parseSchedule(options: PoolSubmitOptions, now: number): Schedule {
  const { quotas, tenant, perTenant, rate, delayMs, startAt } = options;
  const sent: unknown = JSON.parse(JSON.stringify({ quotas, tenant, perTenant, rate, delayMs, startAt }));
  try {
    const schedule = parseValid(jobOptionsSchema, sent, 'the submission');
    checkStart(schedule, now);
    checkTenant(schedule);
    return schedule;
  } catch (thrown) {
    throw thrown instanceof Fault ? toProblemError(thrown) : thrown;
  }
}

/** Lets one local job wait for its start time, for the earlier jobs of its tenant, and for its quotas. */
export class LocalSchedule {
  readonly #stop = new AbortController();
  readonly #start = new Limit(explainDelay);
  readonly #delays: readonly Limit[] = [this.#start];
  readonly #lines: readonly Limit[];
  readonly #limits: readonly Limit[];

  constructor(
    private readonly quotas: LocalQuotas,
    private readonly clock: Clock,
    private readonly schedule: Schedule,
  ) {
    this.#lines = quotas.listLines(schedule);
    this.#limits = quotas.register(schedule);
    if ((schedule.delayMs ?? schedule.startAt) !== undefined) this.#setStart(schedule);
  }

  /** Runs the whole job. A delayed job does not hold up the later jobs of its tenant. Resolves early after {@link stop}. */
  async runJob(work: () => Promise<void>): Promise<void> {
    const { signal } = this.#stop;
    try {
      await this.quotas.run(this.#delays, signal, () => Promise.resolve());
      await this.quotas.run(this.#lines, signal, work);
    } catch (thrown) {
      if (thrown !== signal.reason) throw thrown;
    }
  }

  /** Runs one call within {@link runJob}. */
  runCall<T>(work: () => Promise<T>): Promise<T> {
    return this.quotas.run(this.#limits, this.#stop.signal, work);
  }

  /** See {@link LocalQuotas.pause}. */
  pause(thrown: unknown, pauses: number): boolean {
    return this.quotas.pause(this.#limits, thrown, pauses);
  }

  /** @throws ProblemError if the time is invalid, or the job has no start time in the future. */
  move(start: StartTime): void {
    const now = this.clock.now();
    const schedule = parseSchedule(start, now);
    const field = start.startAt === undefined ? 'delayMs' : 'startAt';
    if (this.#start.notBefore <= now)
      throw toProblemError(
        createFieldFault(field, 'the job has no start time in the future, so its start cannot be moved'),
      );
    this.#setStart(schedule);
    this.quotas.review();
  }

  /** Returns the start time, unless it has passed. */
  findFutureStart(): string | undefined {
    const { notBefore } = this.#start;
    return notBefore > this.clock.now() ? toIsoString(notBefore) : undefined;
  }

  stop(): void {
    this.#stop.abort();
  }

  describe(): Pick<JobView, 'tenant' | 'startAt' | 'waiting'> {
    const { tenant } = this.schedule;
    const { notBefore } = this.#start;
    const [waiting] = [this.#delays, this.#lines, this.#limits].flatMap((limits) => this.quotas.explain(limits) ?? []);
    return {
      ...(tenant !== undefined && { tenant }),
      ...(notBefore > 0 && { startAt: toIsoString(notBefore) }),
      ...(waiting && { waiting }),
    };
  }

  #setStart({ delayMs = 0, startAt }: Schedule): void {
    const now = this.clock.now();
    this.#start.notBefore = Math.max(now, startAt === undefined ? now + delayMs : parseTime(startAt));
  }
}
