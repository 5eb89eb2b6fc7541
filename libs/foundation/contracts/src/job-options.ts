import { z } from 'zod';
import { nodePathsSchema } from './folders.js';
import { hostsSchema } from './values/hosts.js';
import { digestSchema, jobIdSchema } from './values/ids.js';
import { jobDefaults } from './values/job-defaults.js';
import { limits } from './values/limits.js';
import { defineOption } from './values/option.js';
import { haltPattern } from './values/option-text.js';
import { originSchema } from './origin.js';
import { resourceLimitsSchema } from './values/resources.js';
import { schedulingOptions } from './values/scheduling-options.js';
import { surroundingsSchema } from './values/surroundings-schema.js';
import { variablesSchema } from './values/variables.js';

/**
 * Path of the virtual environment that a job uses on every node. It is absolute and without `..`, so that it does not depend on the working
 * directory.
 */
export const venvSchema = z
  .string()
  .max(limits.venvPathChars)
  .regex(/^(\/(?!\.{1,2}(\/|$))[^/\p{Cc}]+)+$/u, 'expected an absolute path, like /srv/venvs/job')
  .describe('directory of a Python virtual environment; the same path on every node that runs the job');

/** The version of Python that a job requires. Bytecode and pickled functions depend on these two numbers. */
export const pythonSchema = z.string().regex(/^3\.(0|[1-9]\d?)$/, 'expected a version with two numbers, like "3.11"');

const shareSchema = z
  .string()
  .regex(
    /^(100(\.0{1,15})?|\d{1,2}(\.\d{1,15})?)%$/,
    'expected a number of items or a share of at most 100%, like "5%"',
  );

/**
 * The options of a job. A submission contains these fields, and the job stores them in `options`. To add an option, declare it here and use
 * `spec.options` where it takes effect. The command line, the page, resubmissions and docs/reference/options.md follow from the declaration.
 */
export const jobOptionsSchema = z.strictObject({
  name: defineOption(z.string().min(1).max(200), {
    flag: '--name',
    unit: 'text',
    placeholder: 'name',
    group: 'code',
    help: 'name of the job in lists',
    fallback: 'the name of the script or program',
  }),
  venv: defineOption(venvSchema, {
    flag: '--set venv',
    unit: 'text',
    placeholder: 'dir',
    group: 'code',
    help: 'with --sandbox: virtual or conda environment for the script, a folder that the nodes permit for --read',
    fallback: 'none; outside a sandbox, the python3 of your PATH',
    needs: 'python',
  }),
  python: defineOption(pythonSchema, {
    flag: '--set python',
    unit: 'text',
    placeholder: 'version',
    group: 'code',
    help: 'run only on nodes where the script gets this version of Python, such as 3.11',
    fallback: 'any version',
    needs: 'python',
  }),
  network: defineOption(z.boolean(), {
    flag: '--network',
    unit: 'switch',
    group: 'common',
    help: 'allow a sandbox job to use the network of the nodes',
    fallback: 'only jobs outside a sandbox have the network',
  }),
  env: defineOption(variablesSchema, {
    flag: '--env',
    unit: 'variables',
    group: 'code',
    help: 'variables of the job; logs hide their values, and the cluster encrypts them',
    fallback: 'outside a sandbox, the variables of your shell',
  }),
  read: defineOption(nodePathsSchema, {
    flag: '--read',
    unit: 'paths',
    group: 'code',
    help: 'folders or files of the nodes that a sandbox may read',
    fallback: 'none; outside a sandbox, all that you may read',
  }),
  write: defineOption(nodePathsSchema, {
    flag: '--write',
    unit: 'paths',
    group: 'code',
    help: 'folders of the nodes that a sandbox, or a command that uses the programs of a host, may read, write and create',
    fallback: 'none; in other jobs, all that you may write',
  }),
  outputFiles: defineOption(z.boolean(), {
    flag: '--output-dir',
    unit: 'switch',
    placeholder: 'dir',
    group: 'common',
    help: 'with --sandbox: keep the files in the working directory',
    fallback: 'they are discarded',
  }),
  strictJson: defineOption(z.boolean(), {
    flag: '--set strict-json',
    unit: 'switch',
    group: 'results',
    help: 'reject NaN and class instances in results',
    fallback: 'NaN of Python becomes null, and an instance of JavaScript plain data',
    needs: 'script',
  }),
  shareWorkers: defineOption(z.boolean(), {
    flag: '--set share-workers',
    unit: 'switch',
    group: 'code',
    help: 'with --sandbox: use the idle workers of your earlier jobs with the same script and settings',
    fallback: 'each job starts its own workers',
    needs: 'script',
  }),
  resume: defineOption(z.boolean(), {
    flag: '--resume',
    unit: 'switch',
    group: 'results',
    help: 'skip the items that have succeeded in your earlier jobs with the same folder, command and parameters',
    fallback: 'all items run',
    needs: 'items',
  }),
  retries: defineOption(z.int().min(0).max(100), {
    flag: '--set retries',
    unit: 'count',
    group: 'failures',
    help: 'number of retries of an item after an error, a crash or a timeout',
    fallback: `${jobDefaults.retries}; none for a command outside a sandbox`,
    needs: 'repeatable',
  }),
  retryDelayMs: defineOption(z.int().min(0).max(limits.retryDelayMsMax), {
    flag: '--set retry-delay',
    unit: 'duration',
    group: 'failures',
    help: 'pause before the first retry, which doubles with each retry',
    fallback: 'none, then 1s, 2s, up to 60s',
    needs: 'repeatable',
  }),
  tolerate: defineOption(z.union([z.int().min(0), shareSchema]), {
    flag: '--tolerate',
    unit: 'share',
    group: 'failures',
    help: 'items that may fail without failing the job: a share like 5%, or a number',
    fallback: String(jobDefaults.tolerate),
    needs: 'items',
  }),
  halt: defineOption(z.string().regex(haltPattern, 'expected a text like "now", "soon,fail=3" or "now,fail=10%"'), {
    flag: '--halt',
    unit: 'halt',
    group: 'failures',
    help: 'stop soon (running items end normally) or now, when more items failed than tolerated; now,fail=3 or soon,fail=10% name the failures',
    fallback: 'all items run',
    needs: 'items',
  }),
  timeoutMs: defineOption(z.int().min(100).max(limits.timeoutMsMax), {
    flag: '--set progress-timeout',
    unit: 'duration',
    group: 'failures',
    help: 'time without progress after which an attempt is stopped',
    fallback: 'none',
  }),
  deadlineMs: defineOption(z.int().min(1_000).max(limits.deadlineMsMax), {
    flag: '--deadline',
    unit: 'duration',
    group: 'failures',
    help: 'time after its creation at which the job fails if it has not ended',
    fallback: 'none',
  }),
  ...schedulingOptions,
  limits: resourceLimitsSchema.optional(),
  // The following options have no flag.
  hosts: hostsSchema.optional(),
  context: z
    .record(z.string(), z.unknown())
    .optional()
    .describe(
      'a small JSON object that a script reads as `das.context`. Unlike `params`, it travels with each part, so jobs with different values can share workers',
    ),
  callerContext: z
    .record(z.string(), z.unknown())
    .optional()
    .describe(
      'a small JSON object that describes the caller, such as its tenant. A script reads it as `das.context.callerContext`. Unlike `context`, a repeated submission need not have the same',
    ),
  surroundings: surroundingsSchema.optional(),
  metadata: z
    .record(z.string(), z.unknown())
    .optional()
    .describe(
      'a small JSON object that describes the job for its submitter, such as the ID of an upload. The job shows it, a retry inherits it, and the script does not get it',
    ),
  reuse: jobIdSchema
    .optional()
    .describe(
      'keep the results of equal items from this earlier job. If it differs, the submission is refused; with `resume`, all items run instead',
    ),
  sample: z
    .int()
    .min(1)
    .max(limits.sampleMax)
    .optional()
    .describe(
      'run only this number of items, to try the script; lists omit such a job, and it is deleted after an hour',
    ),
  keep: z
    .boolean()
    .optional()
    .describe(
      'if false, the job is deleted with its items, results and objects once it has ended and nobody has followed it for a minute; of a job with a log or with rejected results, the log, the counts and the failures stay',
    ),
  objects: z
    .array(digestSchema)
    .max(limits.objectsPerSubmissionMax)
    .optional()
    .describe('objects that the script opens with `das.object`; they are kept as long as the job'),
  origin: originSchema.optional(),
});
export type JobOptions = z.infer<typeof jobOptionsSchema>;

/** The options of a stored job: the options of its submission, completed with {@link jobDefaults}. */
export const storedOptionsSchema = jobOptionsSchema.required({
  retries: true,
  tolerate: true,
  priority: true,
  buckets: true,
});
export type StoredOptions = z.infer<typeof storedOptionsSchema>;

/** The options that can change while a job runs. They decide when its items run, and not what the items return. */
export const changeableOptionsSchema = jobOptionsSchema.pick({
  priority: true,
  concurrency: true,
  rate: true,
  tolerate: true,
  deadlineMs: true,
});
