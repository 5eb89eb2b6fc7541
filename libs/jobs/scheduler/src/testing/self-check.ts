import { toAttemptKey } from '@das/contracts';
import { countUsableSlots } from '../core/assigner/conditions/usable-slots.js';
import { countOpen, type LiveAttempt } from '../core/assigner/tracker/tracked-node.js';
import type { AssignerState } from '../core/assigner/state.js';
import type { TrackedJob } from '../core/assigner/tracker/tracked-job.js';
import type { TrackedPart } from '../core/assigner/tracker/job-parts.js';
import { toStoredFit } from '../core/assigner/tracker/fit-transitions.js';

/** The name of a derived value, the value that the state keeps, and the value that follows from the parts and nodes. */
export type Comparison = readonly [name: string, kept: number, computed: number];

/**
 * Computes every derived value of the state again, and describes those that differ. Tests and simulations call it after each event. It
 * takes time proportional to the open parts, so the service does not call it.
 */
export function listInconsistencies(
  state: AssignerState,
  compareExtended?: (job: TrackedJob) => Comparison[],
): string[] {
  // The last event is not completely applied yet.
  if (state.deferred.length > 0) return [];
  const jobs = [...state.jobs.values()];
  const live = jobs.flatMap(listAttempts);
  const comparisons: Comparison[] = [
    ['liveAttempts', state.nodes.liveAttempts, live.length],
    ['slots', ...countTwice(state, () => state.nodes.slots)],
    [
      'extra attempts',
      jobs.reduce((sum, { attempts }) => sum + attempts.extras, 0),
      [...state.nodes.values()].reduce((sum, { extras }) => sum + extras.size, 0),
    ],
    [
      'active jobs',
      state.jobs.active.size,
      jobs.filter((job) => state.jobs.active.get(job.record.spec.job) === job).length,
    ],
    [
      'hidden jobs',
      0,
      [...state.jobs.keys()].filter((id) => !state.jobs.active.has(id) && !state.backlog.held.has(id)).length,
    ],
    ...jobs.flatMap((job) => [...compareJob(state, job), ...(compareExtended?.(job) ?? [])]),
    ...compareNodes(state, live),
    ...compareQuotas(state, jobs),
  ];
  return comparisons.flatMap(([name, kept, computed]) =>
    kept === computed ? [] : `${name} is ${kept} instead of ${computed}`,
  );
}

function countTwice({ nodes }: AssignerState, count: () => number): [number, number] {
  const kept = count();
  const { sums } = nodes;
  nodes.sums = new WeakMap();
  const computed = count();
  nodes.sums = sums;
  return [kept, computed];
}

const listAttempts = ({ parts }: TrackedJob): LiveAttempt[] =>
  [...parts.values()].flatMap(({ live }) => [...live.values()]);

function compareJob(state: AssignerState, job: TrackedJob): Comparison[] {
  const id = job.record.spec.job;
  const parts = [...job.parts.values()];
  const live = listAttempts(job);
  const running = parts.filter((part) => part.live.has(part.lastAttempt));
  return [
    [`liveAttempts of ${id}`, job.attempts.count, live.length],
    [`liveSlots of ${id}`, job.attempts.slots, live.reduce((sum, { slots }) => sum + slots, 0)],
    [`retrying of ${id}`, job.parts.retrying, parts.filter(({ kind, tries }) => kind === 'map' && tries > 0).length],
    [
      `pending of ${id}`,
      job.pending.size,
      parts.filter((part) => part.live.size === 0 && !job.reads.repairs.has(part.part)).length,
    ],
    [`repairs of ${id}`, job.reads.repairs.size, parts.filter(({ part }) => job.reads.repairs.has(part)).length],
    [`places of ${id}`, ...countTwice(state, () => countUsableSlots(state, job))],
    ...compareFits(job, running),
  ];
}

function compareFits({ record, fits, extension }: TrackedJob, running: readonly TrackedPart[]): Comparison[] {
  const id = record.spec.job;
  const nodes = [...fits.localNodes, ...fits.limited.keys()];
  const remote = [...fits.limited.values()].filter((fit) => !['untried', 'local'].includes(toStoredFit(fit).kind));
  return [
    [`states of ${id}`, nodes.length, new Set(nodes).size],
    [`remote nodes of ${id}`, extension === undefined ? remote.length : 0, 0],
    [`lost parts with an attempt of ${id}`, running.filter(({ lostOn }) => lostOn).length, 0],
  ];
}

function compareQuotas({ quotas }: AssignerState, jobs: readonly TrackedJob[]): Comparison[] {
  return [...quotas.values()].flatMap((quota): Comparison[] => {
    const own = jobs.filter((job) => job.quotas.includes(quota));
    const running = own.flatMap(listAttempts).reduce((sum, { admitted }) => sum + (admitted?.running ?? 0), 0);
    return [
      [`jobs of ${quota.name}`, quota.jobs, own.length],
      [`running items of ${quota.name}`, quota.running, running],
    ];
  });
}

function compareNodes({ nodes }: AssignerState, live: readonly LiveAttempt[]): Comparison[] {
  const all = [...nodes.values()];
  const isOnNode = (attempt: LiveAttempt): boolean =>
    nodes.get(attempt.node)?.live.get(toAttemptKey(attempt.ref)) === attempt;
  return [
    ['attempts on nodes', all.reduce((sum, node) => sum + node.live.size, 0), live.length],
    ['attempts on their own node', live.filter(isOnNode).length, live.length],
    ...all.map((node): Comparison => {
      const open = countOpen({ ...node, open: undefined });
      return [`open of ${node.node}`, node.open ?? open, open];
    }),
  ];
}
