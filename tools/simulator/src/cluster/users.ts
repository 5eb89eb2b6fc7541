import { type NodeId, deleteOldest, parseJobId } from '@das/kernel';
import { toFirstAssignment } from '@das/scheduler';
import { Client } from './client.js';
import type { Cluster } from './cluster.js';
import type { Reply } from './store.js';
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

  constructor(private readonly cluster: Cluster) {}

  submit(plan: JobPlan): Client {
    this.#plans.set(plan.spec.job, plan);
    deleteOldest(this.#plans, plansMax);
    const client = new Client(this.cluster, plan);
    this.clients.push(client);
    this.cluster.time.runAt(plan.submitAtMs, () => client.start());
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
    this.cluster.store.data.jobs.delete(job);
    this.cluster.checker.forgetJob(job);
    this.clients.splice(this.clients.indexOf(client), 1);
  }

  /**
   * Sends the first assignment to the node if the store has already assigned the part of the job. The store does this for some jobs with a
   * single part.
   */
  startJob(node: NodeId, { job, started }: Reply<'createJob'>): void {
    if (started === undefined || started.term === 0) return;
    const leaderRef = { term: started.term, leader: node, writeSeq: 0 };
    const request = { leaderRef, spec: job.spec, assignments: [toFirstAssignment(job, started.part)] };
    this.cluster.bus.tell(node, [this.cluster.getNode(node).machine], (machine) =>
      this.cluster.getNode(machine.name).executor?.assign(request),
    );
  }
  /**
   * Checks that the state reported to a user equals the state in the store. If the job did not succeed, the user then submits a retry of
   * the job.
   */
  checkReportedState({ plan, state }: Client): void {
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
    const spec = {
      ...plan.spec,
      job: parseJobId(`${of}-retry`),
      functions: { ...functions, split: false },
      input: input.kind === 'split' ? { kind: 'blocks' as const } : input,
      retry: { of, items: 'failed' as const },
    };
    const fixed = {
      raises: new Map(),
      cancelAfterMs: undefined,
      items: stored.items,
      submitAtMs: this.cluster.time.now,
    };
    this.submit({ ...plan, ...fixed, spec });
  }
}
