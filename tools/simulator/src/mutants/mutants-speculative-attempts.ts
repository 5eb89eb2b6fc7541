import { Cluster } from '../cluster/cluster.js';
import type { Mutation } from '../cluster/mutation.js';
import { parseSimulationOptions } from '../cluster/options.js';
import { settle } from '../runs/simulate.js';
import type { JobPlan } from '../workload.js';
import { type DirectedScenario, createSpec, expectThat } from './directed.js';
import type { Mutant } from './mutant.js';

/** Runs a job on three nodes without faults. Its item 2 takes 15 s in its first try, and then fails. */
function runSlowItem(mutation: Mutation, options: Partial<JobPlan['spec']['options']> = {}): Cluster {
  const cluster = new Cluster(parseSimulationOptions(1, { nodes: 3, loss: 0, mutation }));
  for (const node of cluster.nodes) node.start();
  const spec = createSpec({ options: { ...createSpec().options, itemsPerPart: 1, ...options } });
  const pace = { items: 10, blockItems: 4, msPerItem: 50, submitAtMs: 4_000, delaysMs: new Map([[2, 15_000]]) };
  const faults = { raises: new Map([[2, 1]]), crashes: new Map(), unstableTries: 0, cancelAfterMs: undefined };
  cluster.users.submit({ spec, ...pace, ...faults, staged: true });
  settle(cluster);
  return cluster;
}

const bothAttemptsFail: DirectedScenario = (mutation) => {
  const parts = [...(runSlowItem(mutation).store.data.jobs.get(createSpec().job)?.parts.values() ?? [])];
  const attempts = parts.filter(({ from }) => from === 2).map((part) => part.attempts.map(({ state }) => state));
  const text = attempts.join('; ');
  expectThat(text === 'ended,committed; committed', `the tries of the slow item have these attempts: ${text}`);
};

export const speculativeAttemptMutants: Readonly<Record<string, Mutant>> = {
  'a failure counts while another attempt of the item runs': {
    mutation: {
      wrapOperations: (real) => ({
        ...real,
        commitPart: (context, request, raw) => {
          const { job, part: name, attempt } = request.attempt;
          const parts = context.data.jobs.get(job)?.parts;
          const part = parts?.get(name);
          if (part?.state === 'assigned' && request.failures.length > 0)
            parts?.set(name, { ...part, attempts: part.attempts.filter((one) => one.attempt === attempt) });
          return real.commitPart(context, request, raw);
        },
      }),
    },
    directed: bothAttemptsFail,
  },
  'an attempt whose failure was rejected stays live': {
    mutation: {
      wrapScheduler: (real) => (scheduler, event, now) =>
        event.kind === 'attemptFinished' && event.finished.outcome === 'staleAttempt'
          ? real(scheduler, { kind: 'jobsStale', jobs: [event.finished.attempt.job] }, now)
          : real(scheduler, event, now),
    },
    directed: bothAttemptsFail,
  },
  'a job with outside effects gets speculative attempts': {
    mutation: {
      wrapScheduler: (real) => (scheduler, event, now) => {
        for (const job of scheduler.assigner.jobs.values()) {
          const { spec } = job.record;
          job.record = { ...job.record, spec: { ...spec, options: { ...spec.options, network: false } } };
        }
        return real(scheduler, event, now);
      },
    },
    directed: (mutation) => void runSlowItem(mutation, { network: true }),
  },
};
