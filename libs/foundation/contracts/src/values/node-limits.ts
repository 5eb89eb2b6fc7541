import { z } from 'zod';
import type { Capacity, Needs } from './needs.js';
import { formatFlag } from './option-text.js';
import { type Annotated, type Annotation, annotateOption } from './annotations.js';

const mib = 1024 * 1024;
/** Replaces a divisor of 0. It is so small that a node with too few GPUs comes closer than a node without any. */
const nothing = 1e-6;

/** The largest limits that a job can have on a node. They are also the defaults. */
export const nodeLimitsSchema = z
  .object({ memoryBytes: z.number(), processes: z.number(), fileBytes: z.number(), scratchBytes: z.number() })
  .describe('largest limits that a job can have on this node');
export type PermittedLimits = z.infer<typeof nodeLimitsSchema>;
export type NodeLimitName = keyof PermittedLimits;

/** The soft and the hard value of each resource limit, by its name in getrlimit(2) without `RLIMIT_`. Null is unlimited. */
export type ProcessLimits = Readonly<Record<string, readonly [soft: number | null, hard: number | null]>>;

/** How the kernel schedules a process. An omitted attribute stays as it is. */
export interface ProcessScheduling {
  readonly nice?: number;
  /** As in sched_setscheduler(2). */
  readonly policy?: readonly [policy: number, priority: number];
  readonly cpus?: readonly number[];
  /** As in ioprio_set(2). */
  readonly ioPriority?: number;
}

/** For each limit of a node: the option of a job that lowers it. */
export const nodeLimitNames = {
  memoryBytes: '--memory',
  processes: '--limit processes',
  fileBytes: '--limit file-size',
  scratchBytes: '--limit scratch',
} as const;

type Amount = NodeLimitName | 'cpus' | 'gpus';
type Amounts = { readonly [name in Amount]?: number | undefined };
const names: readonly Amount[] = ['cpus', 'gpus', ...nodeLimitsSchema.keyof().options];
const isCapacity = (name: Amount) => name === 'cpus' || name === 'gpus';
const toPath = (name: Amount): string => (isCapacity(name) ? name : `limits.${name}`);

/** Returns the annotation for a text that names the flag of a size. */
export const annotateAmount = (name: Amount): Annotation =>
  annotateOption(toPath(name), isCapacity(name) ? undefined : formatFlag(nodeLimitNames[name], '').trimEnd());

export interface LimitedNode extends Capacity {
  readonly name: string;
  readonly limits: PermittedLimits;
}

/** Why no node permits the limits of a job. */
export interface LimitExcess extends Annotated {
  /** Path of the first option that is too high. */
  readonly field: string;
  readonly message: string;
  readonly hint: string;
}

/**
 * Returns undefined if a node permits all limits of the job and has its slots and GPUs, or if there is no node. Otherwise, names the node that comes closest, and the
 * options with which the job runs there.
 */
export function findLimitExcess(needs: Needs, nodes: readonly LimitedNode[]): LimitExcess | undefined {
  const wanted: Amounts = { ...needs.limits, cpus: needs.cpus, gpus: needs.gpus };
  const offers = nodes.map(({ name, limits, slots, gpus = 0 }) => ({ name, ...limits, cpus: slots, gpus }));
  type Offer = (typeof offers)[number];
  const toShare = (name: Amount, offer: Offer): number => (wanted[name] ?? 0) / Math.max(offer[name], nothing);
  const toExcess = (offer: Offer): number => Math.max(...names.map((name) => toShare(name, offer)));
  const [best] = offers.sort((one, other) => toExcess(one) - toExcess(other));
  if (best === undefined) return undefined;
  const exceeded = names.filter((name) => toShare(name, best) > 1);
  if (exceeded[0] === undefined) return undefined;
  const format = (values: Amounts): string => exceeded.map((name) => formatOption(name, values[name] ?? 0)).join(' ');
  return {
    field: toPath(exceeded[0]),
    message: `the job needs ${format(wanted)}, but ${best.name} permits at most ${format(best)}`,
    hint: `use ${format(best)}, or add a node that permits more`,
    annotations: exceeded.map(annotateAmount),
  };
}

/** Formats a limit as a user would type it, without rounding: `--memory 1536M`. */
function formatOption(name: Amount, value: number): string {
  if (isCapacity(name)) return `--${name} ${value}`;
  const units =
    name === 'processes'
      ? []
      : ([
          ['G', 1024 * mib],
          ['M', mib],
        ] as const);
  const [unit, size] = units.find(([, bytes]) => value % bytes === 0) ?? ['', 1];
  return formatFlag(nodeLimitNames[name], `${value / size}${unit}`);
}
