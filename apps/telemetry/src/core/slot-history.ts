import { type NodeStatus, type SlotHistoryReply, limits } from '@das/contracts';
import type { EpochMs, JobId, NodeId } from '@das/kernel';

/**
 * The history covers the last 15 minutes, the last 3 hours and the last day. Each of these periods is divided into this number of steps.
 */
export const stepsMax = 450;
/** Maximum number of jobs that a step lists. All other jobs are added up as `other`. */
export const jobsPerStepMax = 32;
/** Maximum number of nodes whose CPU load is recorded. The page shows load curves only for small clusters. */
const loadNodesMax = limits.listedNodesMax;
/** Number of steps that one value of a load curve covers. */
const stepsPerLoad = 10;
const jobsShown = 5;

export type HistoryMinutes = 15 | 180 | 1_440;
const ranges: readonly HistoryMinutes[] = [15, 180, 1_440];
const getStepMs = (minutes: HistoryMinutes): number => (minutes * 60_000) / stepsMax;

interface Step {
  /** Number of the step, counted from 1970. */
  readonly no: number;
  samples: number;
  all: number;
  busy: number;
  readonly jobs: Map<JobId, number>;
  readonly cpu: Map<NodeId, { sum: number; samples: number }>;
}

/**
 * Records which jobs used the slots of the cluster in the last 15 minutes, 3 hours and day. Each of these periods is divided into steps,
 * and the values of a step are averages.
 */
export class SlotHistory {
  readonly #steps = new Map<HistoryMinutes, Step[]>(ranges.map((minutes) => [minutes, []]));

  /** Records one sample: the latest status of all available nodes. */
  record(nodes: readonly NodeStatus[], now: EpochMs): void {
    for (const [minutes, steps] of this.#steps) {
      const no = Math.floor(now / getStepMs(minutes));
      const last = steps.at(-1);
      if (last?.no === no) addSample(last, nodes);
      else {
        if (last !== undefined) keepLargest(last);
        const step: Step = { no, samples: 0, all: 0, busy: 0, jobs: new Map(), cpu: new Map() };
        addSample(step, nodes);
        steps.push(step);
        while ((steps[0]?.no ?? no) <= no - stepsMax) steps.shift();
      }
    }
  }

  read(minutes: HistoryMinutes, now: EpochMs): SlotHistoryReply {
    const stepMs = getStepMs(minutes);
    const end = Math.floor(now / stepMs);
    const steps = new Map((this.#steps.get(minutes) ?? []).map((step) => [step.no, step]));
    const mapSteps = <T>(value: (step: Step | undefined) => T): T[] =>
      Array.from({ length: stepsMax }, (_, i) => value(steps.get(end - stepsMax + 1 + i)));
    const largest = findLargest(steps.values());
    const listSlots = (job: JobId) => mapSteps((step) => (step ? average(step.jobs.get(job) ?? 0, step) : 0));
    const jobs = largest.map((id) => ({ id, slots: listSlots(id) }));
    const countShown = (step: Step): number => largest.reduce((sum, job) => sum + (step.jobs.get(job) ?? 0), 0);
    return {
      until: (end + 1) * stepMs,
      stepMs,
      all: mapSteps((step) => (step ? average(step.all, step) : 0)),
      jobs,
      other: mapSteps((step) => (step ? average(step.busy - countShown(step), step) : 0)),
      cpu: toLoadCurves(mapSteps((step) => step)),
    };
  }
}

function addSample(step: Step, nodes: readonly NodeStatus[]): void {
  step.samples += 1;
  for (const { node, slots, running, jobSlots = {}, machine } of nodes) {
    step.all += slots;
    step.busy += running;
    for (const [job, used] of Object.entries(jobSlots) as [JobId, number][])
      step.jobs.set(job, (step.jobs.get(job) ?? 0) + used);
    const load = step.cpu.get(node) ?? { sum: 0, samples: 0 };
    if (machine === undefined || (load.samples === 0 && step.cpu.size >= loadNodesMax)) continue;
    step.cpu.set(node, { sum: load.sum + machine.cpu, samples: load.samples + 1 });
  }
}

/**
 * Keeps only the jobs that used the most slots in a finished step. Without this limit, the history could become too large, because a
 * cluster can run thousands of short jobs per minute.
 */
function keepLargest({ jobs }: Step): void {
  if (jobs.size <= jobsPerStepMax) return;
  const sorted = [...jobs].sort(([, one], [, other]) => other - one);
  for (const [job] of sorted.slice(jobsPerStepMax)) jobs.delete(job);
}

function findLargest(steps: Iterable<Step>): JobId[] {
  const sums = new Map<JobId, number>();
  for (const step of steps)
    for (const [job, slots] of step.jobs) sums.set(job, (sums.get(job) ?? 0) + slots / step.samples);
  return [...sums]
    .sort(([, one], [, other]) => other - one)
    .slice(0, jobsShown)
    .map(([job]) => job);
}

const average = (sum: number, { samples }: Step): number => round(sum / samples);
const round = (value: number): number => Math.round(value * 100) / 100;

function toLoadCurves(steps: readonly (Step | undefined)[]): SlotHistoryReply['cpu'] {
  const names = new Set(steps.flatMap((step) => [...(step?.cpu.keys() ?? [])]));
  const groups = Array.from({ length: stepsMax / stepsPerLoad }, (_, i) =>
    steps.slice(i * stepsPerLoad, (i + 1) * stepsPerLoad),
  );
  return Object.fromEntries([...names].map((node) => [node, groups.map((group) => toLoad(group, node))]));
}

function toLoad(steps: readonly (Step | undefined)[], node: NodeId): number | null {
  const loads = steps.flatMap((step) => step?.cpu.get(node) ?? []);
  const samples = loads.reduce((sum, load) => sum + load.samples, 0);
  return samples === 0 ? null : round(loads.reduce((sum, load) => sum + load.sum, 0) / samples);
}
