import { Condition, type HttpInit, type Reply } from '@das/api-client';
import type { JobView } from '@das/contracts';
import { Connection } from '../../connection.js';
import { Job } from '../../job.js';
import type { JobEndedEvent, JobEndedSource } from '../job-ended-listener.js';
import { LocalJob, type LocalPlan } from './local-job.js';
import { LocalQuotas } from './local-quotas.js';
import { createProblem } from './local-replies.js';

/** The client with `local: true`. It has the jobs of the pools, which run in this process. All else needs a cluster, and fails. */
export class LocalConnection extends Connection {
  readonly quotas = new LocalQuotas(this.clock);
  readonly #jobs = new Map<string, LocalJob>();
  readonly #keys = new Map<string, { readonly job: LocalJob; readonly input: string }>();
  readonly #ended: JobView[] = [];
  readonly #readers = new Set<Condition>();

  /** `sandbox` is the default of that option. */
  constructor(readonly sandbox?: boolean | undefined) {
    super(['http://localhost'], { discover: false });
  }

  /** Only the handle of an unknown job asks for a job, so it gets the answer of a cluster. */
  override request(url: string, _init: HttpInit): Promise<Reply> {
    const [, id] = /\/v1\/jobs\/([^/?]+)/.exec(url) ?? [];
    if (id !== undefined) return Promise.reject(createProblem('JOB_NOT_FOUND', `there is no job ${id}`));
    return Promise.reject(new Error('DasModule has the option local: true, with which only pools of providers work'));
  }

  override openJob<Result>(id: string): Job<Result> {
    const job = this.#jobs.get(id);
    return job === undefined ? super.openJob(id) : new Job(this, job);
  }

  /** Returns the job that has the key of this tenant. `input` stands for its function and items. @throws ProblemError. */
  findByKey(plan: LocalPlan, key: string | undefined, input: string): LocalJob | undefined {
    const held = key === undefined ? undefined : this.#keys.get(toTenantKey(plan, key));
    if (held?.job.isCancelled === true)
      throw createProblem('IDEMPOTENCY_KEY_CANCELLED', `the key belongs to job ${held.job.id}, which was cancelled`);
    if (held !== undefined && held.input !== input)
      throw createProblem('IDEMPOTENCY_KEY_REUSED', `the key belongs to job ${held.job.id}, which has other items`);
    return held?.job;
  }

  /** Starts a job, or returns the job that has the key. @throws the errors of {@link findByKey}. */
  startJob(plan: LocalPlan, key: string | undefined, input: string): LocalJob {
    const held = this.findByKey(plan, key, input);
    if (held !== undefined) return held;
    const job = new LocalJob(this, `j-local${String(this.#jobs.size + 1).padStart(5, '0')}`, plan);
    this.#jobs.set(job.id, job);
    if (key !== undefined) this.#keys.set(toTenantKey(plan, key), { job, input });
    void job.run().then((view) => this.#announce(view));
    return job;
  }

  /** Returns a source with each job that ends in this process, for one handler. It needs no group, because there is no other replica. */
  createEndedSource(signal: AbortSignal): JobEndedSource {
    return { open: () => Promise.resolve(), read: () => this.#readEnded(signal) };
  }

  /** A job that still runs would call the providers of a closed module. */
  override async close(): Promise<void> {
    await Promise.all([...this.#jobs.values()].map((job) => job.cancel()));
    await super.close();
  }

  async *#readEnded(signal: AbortSignal): AsyncGenerator<JobEndedEvent, void> {
    const changes = new Condition(signal);
    this.#readers.add(changes);
    for (let next = 0; ; next++) {
      await changes.waitUntil(() => next < this.#ended.length);
      const view = this.#ended[next]!;
      yield { id: view.id, view };
    }
  }

  #announce(view: JobView): void {
    this.#ended.push(view);
    for (const changes of this.#readers) changes.notify();
  }
}

const toTenantKey = ({ schedule }: LocalPlan, key: string): string => JSON.stringify([schedule.tenant, key]);
