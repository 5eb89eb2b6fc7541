import { deleteOldest, parseJobId } from '@das/kernel';
import { Client } from './client.js';
import type { Environment } from './environment.js';
import type { JobPlan } from '../workload.js';

/**
 * Maximum number of stored job plans. They include the plans of deleted jobs, because an executor can still receive an assignment of such a
 * job.
 */
const plansMax = 1_000;

/** The users of the cluster and their jobs. */
export class Users {
  readonly clients: Client[] = [];
  readonly #plans = new Map<string, JobPlan>();

  constructor(private readonly cluster: Environment) {}

  submit(plan: JobPlan): Client {
    this.#plans.set(plan.spec.job, plan);
    deleteOldest(this.#plans, plansMax);
    const client: Client = new Client(this.cluster, plan, () => this.#checkReportedState(client));
    this.clients.push(client);
    this.cluster.time.callAt(plan.submitAtMs, () => client.start());
    return client;
  }
  requirePlan(job: string): JobPlan {
    const plan = this.#plans.get(job);
    if (plan === undefined) throw new RangeError(`no plan of ${job}`);
    return plan;
  }

  /** Deletes an ended job after its user has received the final state. This limits the memory of long runs. */
  sweep(client: Client): void {
    const { job } = client.plan.spec;
    // A retry that is still on its way needs the job.
    const isRetry = ({ plan: { spec } }: Client): boolean =>
      spec.retry?.of === job && !this.cluster.store.data.jobs.has(spec.job);
    if (this.clients.some(isRetry)) return;
    this.cluster.store.data.jobs.delete(job);
    this.cluster.checker.forgetJob(job);
    this.cluster.site.forget(client.plan.spec.retry?.of ?? job);
    this.clients.splice(this.clients.indexOf(client), 1);
  }

  /**
   * Checks that the state reported to a user equals the state in the store. If the job did not succeed, the user then submits a retry of
   * the job.
   */
  #checkReportedState({ plan, state }: Client): void {
    const { cluster } = this;
    const stored = cluster.store.data.jobs.get(plan.spec.job)?.state;
    if (stored !== state)
      cluster.checker.fail(
        'a job succeeds only when it is complete',
        `${plan.spec.job} is ${stored}, but its user received ${state}`,
      );
    if (state !== 'succeeded' && plan.spec.retry === undefined) this.#retry(plan);
  }

  /** Submits a retry with a script that no longer fails. */
  #retry(plan: JobPlan): void {
    const { job: of, functions, input } = plan.spec;
    const stored = this.cluster.store.data.jobs.get(of);
    if (stored?.sealed !== true) return;
    if (plan.hasEffects === true && !this.cluster.site.continueWorkspace(plan)) return;
    const spec = {
      ...plan.spec,
      job: parseJobId(`${of}-retry`),
      functions: { ...functions, split: false },
      input: input.kind === 'split' || input.kind === 'blocks' ? { kind: 'blocks' as const } : input,
      retry: { of, items: 'failed' as const },
    };
    const fixed = {
      raises: new Map(),
      cancelAfterMs: undefined,
      sealedBy: undefined,
      items: stored.items,
      submitAtMs: this.cluster.time.now,
    };
    this.submit({ ...plan, ...fixed, spec });
  }
}
