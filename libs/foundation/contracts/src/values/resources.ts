import { z } from 'zod';
import type { OptionMeta } from './option-text.js';
import { defineField } from './option.js';

const kib = 1024;
const mib = 1024 * kib;
const gib = 1024 * mib;
const hourMs = 3_600_000;

const defineLimit = (min: number, max: number, meta: Omit<OptionMeta, 'group'> & Partial<OptionMeta>) =>
  defineField(z.int().min(min).max(max), { group: 'limits', ...meta });

/** Resource limits that a user sets for a job. If omitted, the limit of the node or the default applies. */
export const resourceLimitsSchema = z
  .strictObject({
    memoryBytes: defineLimit(32 * mib, 1024 * gib, {
      flag: '--memory',
      unit: 'size',
      group: 'common',
      help: 'memory limit for a worker and its child processes; the worker occupies the slots for this share of its node',
      fallback: "the node's limit",
    }),
    cpuMs: defineLimit(1_000, 24 * hourMs, {
      flag: '--limit cpu-time',
      unit: 'duration',
      help: 'CPU time limit for one item or step, rounded to seconds',
      fallback: 'none',
      needs: 'processLimits',
    }),
    wallMs: defineLimit(100, 24 * hourMs, {
      flag: '--timeout',
      unit: 'duration',
      help: 'time limit for one item or step',
      fallback: 'none',
    }),
    processes: defineLimit(1, 32_768, {
      flag: '--limit processes',
      unit: 'count',
      help: 'maximum number of processes and threads of a worker at the same time',
      fallback: "the node's limit",
    }),
    fileBytes: defineLimit(kib, 1024 * gib, {
      flag: '--limit file-size',
      unit: 'size',
      help: 'size limit for each written file',
      fallback: "the node's limit",
      needs: 'processLimits',
    }),
    scratchBytes: defineLimit(mib, 1024 * gib, {
      flag: '--limit scratch',
      unit: 'size',
      help: 'with --sandbox: size limit for all files of a worker, except its output files',
      fallback: "the node's limit",
    }),
    itemOutputBytes: defineLimit(1, 16 * mib, {
      flag: '--limit item-output',
      unit: 'size',
      help: 'size limit for the result of one item, or one line of a step, as JSON',
      fallback: '16M',
      needs: 'repeatable',
    }),
    stepOutputBytes: defineLimit(1, 1024 * gib, {
      flag: '--limit step-output',
      unit: 'size',
      help: 'size limit for the result of a step such as gather, and for the output of das exec',
      fallback: 'none; 1G for das exec',
      needs: 'steps',
    }),
    outputFileBytes: defineLimit(1, 1024 * gib, {
      flag: '--limit output-size',
      unit: 'size',
      help: 'size limit for the files that one item returns, and for its objects of das.put',
      fallback: '10G',
      needs: 'storedFiles',
    }),
    logBytes: defineLimit(0, 64 * mib, {
      flag: '--limit log-size',
      unit: 'size',
      help: 'size limit for the printed output of one attempt',
      fallback: '1000000',
      needs: 'repeatable',
    }),
    logLinesPerSecond: defineLimit(1, 100_000, {
      flag: '--limit log-rate',
      unit: 'count',
      help: 'maximum number of lines that one attempt prints per second',
      fallback: '4000',
      needs: 'repeatable',
    }),
  })
  .describe('resource limits of the code');
export type ResourceLimits = z.infer<typeof resourceLimitsSchema>;
