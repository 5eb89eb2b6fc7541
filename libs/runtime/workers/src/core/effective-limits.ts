import { type Failure, type NodeLimitName, type ResourceLimits, limits, nodeLimitNames } from '@das/contracts';
import { formatBytes } from '@das/kernel';
import type { NodeLimits } from '@das/sandbox';

/** Limits for the log output of one attempt. If lines are dropped, a final line contains their number. */
export const logLimits = {
  lineCharsMax: 8_000,
  charsPerAttemptMax: 1_000_000,
  linesPerAttemptMax: 20_000,
  linesPerSecondMax: 4_000,
} as const;

/** The limits that apply to one job on one node. */
export interface EffectiveLimits extends LimitValues {
  /** The message for each limit. It is used in the failure of an item that exceeded the limit. */
  readonly words: Readonly<Record<LimitKind, LimitMessage>>;
}
type LimitValues = Readonly<ReturnType<typeof chooseValues>>;
export type LimitKind =
  | 'memory'
  | 'cpu'
  | 'wall'
  | 'processes'
  | 'file'
  | 'scratch'
  | 'disk'
  | 'itemOutput'
  | 'stepOutput'
  | 'outputFiles';
export interface LimitMessage {
  readonly message: string;
  readonly hint: string;
  /** Set if the job has chosen the limit. */
  readonly limit?: Failure['limit'];
}

/** Returns the limits of a job on this node. The caller must not run a job that requests more than the node permits (`findLimitExcess`). */
export function combineLimits(wanted: ResourceLimits, nodeLimits: NodeLimits): EffectiveLimits {
  const values = chooseValues(wanted, nodeLimits);
  return { ...values, words: createLimitMessages(values, wanted) };
}

function chooseValues(wanted: ResourceLimits, nodeLimits: NodeLimits) {
  return {
    memoryBytes: wanted.memoryBytes ?? nodeLimits.memoryBytes,
    processes: wanted.processes ?? nodeLimits.processes,
    fileBytes: wanted.fileBytes ?? nodeLimits.fileBytes,
    scratchBytes: wanted.scratchBytes ?? nodeLimits.scratchBytes,
    total: nodeLimits.total,
    cpuMs: wanted.cpuMs,
    wallMs: wanted.wallMs,
    itemOutputBytes: wanted.itemOutputBytes ?? limits.resultBytesMax,
    // The output of a command is not a value in memory, so it has no limit by default.
    commandOutputBytes: wanted.itemOutputBytes,
    stepOutputBytes: wanted.stepOutputBytes,
    outputFileBytes: wanted.outputFileBytes ?? limits.filesPerItemBytes,
    logBytes: wanted.logBytes ?? logLimits.charsPerAttemptMax,
    logLinesPerSecond: wanted.logLinesPerSecond ?? logLimits.linesPerSecondMax,
  };
}

function createLimitMessages(at: LimitValues, wanted: ResourceLimits): EffectiveLimits['words'] {
  const describe = (name: keyof typeof flags, excess: string, hint: string): LimitMessage =>
    wanted[name] === undefined
      ? { message: `${excess} (${describeDefault(name, at)})`, hint }
      : {
          message: `${excess} (limit of the job; raise ${flags[name]})`,
          hint,
          limit: { option: `limits.${name}`, excess },
        };
  const tooManyFiles = `wrote files of more than ${formatBytes(at.outputFileBytes)}`;
  return {
    memory: describe(
      'memoryBytes',
      `needed more than ${formatBytes(at.memoryBytes)} of memory`,
      'use less memory per item, or raise the limit',
    ),
    cpu: describe(
      'cpuMs',
      `needed more than ${formatSeconds(at.cpuMs)} of CPU time`,
      'compute less per item, or raise the limit',
    ),
    wall: describe('wallMs', `ran for more than ${formatSeconds(at.wallMs)}`, 'do less per item, or raise the limit'),
    processes: describe(
      'processes',
      `needed more than ${at.processes} processes and threads`,
      'start fewer at a time, or raise the limit',
    ),
    file: describe(
      'fileBytes',
      `wrote a file of more than ${formatBytes(at.fileBytes)}`,
      'write less into one file, or raise the limit',
    ),
    scratch: describe(
      'scratchBytes',
      `its files needed more than ${formatBytes(at.scratchBytes)}, or the disk is full`,
      'delete files that are no longer needed, or raise the limit',
    ),
    disk: {
      message: 'was stopped, because the disk of the node is nearly full',
      hint: 'write fewer files at a time, or free some space on the node',
    },
    outputFiles: {
      message: `${tooManyFiles} (raise --limit output-size)`,
      hint: 'write temporary files to TMPDIR instead of the working directory, or raise the limit',
      limit: { option: 'limits.outputFileBytes', excess: tooManyFiles },
    },
    itemOutput: describe(
      'itemOutputBytes',
      `returned a result of more than ${formatBytes(at.itemOutputBytes)}`,
      'return less per item',
    ),
    stepOutput: describe(
      'stepOutputBytes',
      `returned more than ${formatBytes(at.stepOutputBytes ?? 0)}`,
      'return less, or raise the limit',
    ),
  };
}

/** The flags of `das run` that set the limits. */
const flags = {
  ...nodeLimitNames,
  cpuMs: '--limit cpu-time',
  wallMs: '--timeout',
  itemOutputBytes: '--limit item-output',
  stepOutputBytes: '--limit step-output',
} as const;

const isOfNode = (name: string): name is NodeLimitName => name in nodeLimitNames;

/** Names the source of a limit that the job has not set. */
function describeDefault(name: keyof typeof flags, at: LimitValues): string {
  if (!isOfNode(name)) return 'the default';
  const isAll = at[name] === (name === 'memoryBytes' ? at.total.memoryBytes : at.total.diskBytes);
  return isAll ? 'all that the node has for its jobs' : 'limit of the node';
}

export const formatSeconds = (ms: number | undefined): string => `${Math.round((ms ?? 0) / 100) / 10} s`;
