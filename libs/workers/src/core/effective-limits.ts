import { type NodeLimitName, type ResourceLimits, limits, nodeLimitNames } from '@das/contracts';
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
  const describeJobLimit = (given: number | undefined, option: string): string =>
    given === undefined ? 'the default' : `limit of the job; raise ${option}`;
  return {
    memory: {
      message: `needed more than ${formatBytes(at.memoryBytes)} of memory (${describeLimit('memoryBytes', at, wanted)})`,
      hint: 'use less memory per item, or raise the limit',
    },
    cpu: {
      message: `needed more than ${formatSeconds(at.cpuMs)} of CPU time (${describeJobLimit(at.cpuMs, '--limit cpu-time')})`,
      hint: 'compute less per item, or raise the limit',
    },
    wall: {
      message: `ran for more than ${formatSeconds(at.wallMs)} (${describeJobLimit(at.wallMs, '--timeout')})`,
      hint: 'do less per item, or raise the limit',
    },
    processes: {
      message: `needed more than ${at.processes} processes and threads (${describeLimit('processes', at, wanted)})`,
      hint: 'start fewer at a time, or raise the limit',
    },
    file: {
      message: `wrote a file of more than ${formatBytes(at.fileBytes)} (${describeLimit('fileBytes', at, wanted)})`,
      hint: 'write less into one file, or raise the limit',
    },
    scratch: {
      message: `its files needed more than ${formatBytes(at.scratchBytes)}, or the disk is full (${describeLimit('scratchBytes', at, wanted)})`,
      hint: 'delete files that are no longer needed, or raise the limit',
    },
    disk: {
      message: 'was stopped, because the disk of the node is nearly full',
      hint: 'write fewer files at a time, or free some space on the node',
    },
    outputFiles: {
      message: `wrote files of more than ${formatBytes(at.outputFileBytes)} (raise --limit output-size)`,
      hint: 'write temporary files to TMPDIR instead of the working directory, or raise the limit',
    },
    itemOutput: {
      message: `returned a result of more than ${formatBytes(at.itemOutputBytes)} (${describeJobLimit(wanted.itemOutputBytes, '--limit item-output')})`,
      hint: 'return less per item',
    },
    stepOutput: {
      message: `returned more than ${formatBytes(at.stepOutputBytes ?? 0)} (${describeJobLimit(at.stepOutputBytes, '--limit step-output')})`,
      hint: 'return less, or raise the limit',
    },
  };
}

/** Returns a text that names the source of a limit (job, node or machine), and the option that raises it. */
function describeLimit(name: NodeLimitName, at: LimitValues, wanted: ResourceLimits): string {
  if (wanted[name] !== undefined) return `limit of the job; raise ${nodeLimitNames[name]}`;
  const isAll = at[name] === (name === 'memoryBytes' ? at.total.memoryBytes : at.total.diskBytes);
  return isAll ? 'all that the node has for its jobs' : 'limit of the node';
}

const formatSeconds = (ms: number | undefined): string => `${Math.round((ms ?? 0) / 100) / 10} s`;
