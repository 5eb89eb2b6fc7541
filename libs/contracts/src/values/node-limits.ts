import { z } from 'zod';
import type { ResourceLimits } from './resources.js';

const mib = 1024 * 1024;

/** The largest limits that a job can have on a node. They are also the defaults. */
export const nodeLimitsSchema = z
  .object({ memoryBytes: z.number(), processes: z.number(), fileBytes: z.number(), scratchBytes: z.number() })
  .describe('largest limits that a job can have on this node');
export type PermittedLimits = z.infer<typeof nodeLimitsSchema>;
export type NodeLimitName = keyof PermittedLimits;

/** For each limit of a node: the option of a job that lowers it, and the setting of the node. */
export const nodeLimitNames = {
  memoryBytes: { option: '--memory', setting: 'DAS_WORKER_MEMORY_MB' },
  processes: { option: '--processes', setting: 'DAS_WORKER_PROCESSES' },
  fileBytes: { option: '--file-size', setting: 'DAS_WORKER_FILE_MB' },
  scratchBytes: { option: '--scratch', setting: 'DAS_WORKER_SCRATCH_MB' },
} as const;
const names = nodeLimitsSchema.keyof().options;

export interface LimitedNode {
  readonly name: string;
  readonly limits: PermittedLimits;
}

/** Why no node permits the limits of a job. */
export interface LimitExcess {
  readonly limit: NodeLimitName;
  readonly message: string;
  readonly hint: string;
}

/**
 * Returns undefined if a node permits all limits of the job, or if there is no node. Otherwise, names the node that comes closest, and the
 * options with which the job runs there.
 */
export function findLimitExcess(wanted: ResourceLimits, nodes: readonly LimitedNode[]): LimitExcess | undefined {
  const toShare = (name: NodeLimitName, { limits }: LimitedNode): number => (wanted[name] ?? 0) / limits[name];
  const toExcess = (node: LimitedNode): number => Math.max(...names.map((name) => toShare(name, node)));
  const [best] = [...nodes].sort((one, other) => toExcess(one) - toExcess(other));
  if (best === undefined) return undefined;
  const exceeded = names.filter((name) => toShare(name, best) > 1);
  if (exceeded[0] === undefined) return undefined;
  const format = (values: ResourceLimits): string =>
    exceeded.map((name) => formatOption(name, values[name] ?? 0)).join(' ');
  return {
    limit: exceeded[0],
    message: `the job needs ${format(wanted)}, but ${best.name} permits at most ${format(best.limits)}`,
    hint: `use ${format(best.limits)}, or add a node that permits more`,
  };
}

/** Formats a limit as a user would type it, without rounding: `--memory 1536M`. */
function formatOption(name: NodeLimitName, value: number): string {
  const units =
    name === 'processes'
      ? []
      : ([
          ['G', 1024 * mib],
          ['M', mib],
        ] as const);
  const [unit, size] = units.find(([, bytes]) => value % bytes === 0) ?? ['', 1];
  return `${nodeLimitNames[name].option} ${value / size}${unit}`;
}
