import { z } from 'zod';
import { nodePathsSchema } from './folders.js';
import { hostsSchema } from './values/hosts.js';
import { digestSchema, jobIdSchema } from './values/ids.js';
import { jobDefaults } from './values/job-defaults.js';
import { limits } from './values/limits.js';
import { type JobOption, defineOption } from './values/option.js';
import { haltPattern } from './values/option-units.js';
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
 * `spec.options` where it takes effect. The command line, the page, the clients, resubmissions and the reference follow from the declaration.
 */
export const jobOptionsSchema = z.strictObject({
  name: defineOption(z.string().min(1).max(200), {
    traits: ['ofPool', 'ofPoolJob'],
    flag: '--name',
    unit: 'text',
    placeholder: 'name',
    group: 'code',
    help: 'name of the job in lists',
    fallback: 'the name of the script or program',
  }),
  venv: defineOption(venvSchema, {
    traits: ['changesWorker', 'changesResult'],
    flag: '--set venv',
    unit: 'text',
    placeholder: 'dir',
    group: 'code',
    help: 'with --sandbox: virtual or conda environment for the script, a folder that the nodes permit for --read',
    fallback: 'none; outside a sandbox, the python3 of your PATH',
    needs: 'python',
  }),
  python: defineOption(pythonSchema, {
    traits: ['changesWorker', 'changesResult'],
    flag: '--set python',
    unit: 'text',
    placeholder: 'version',
    group: 'code',
    help: 'run only on nodes where the script gets this version of Python, such as 3.11',
    fallback: 'any version',
    needs: 'python',
  }),
  network: defineOption(z.boolean(), {
    traits: ['changesWorker', 'ofPool'],
    flag: '--network',
    unit: 'switch',
    group: 'common',
    help: 'allow a sandbox job to use the network of the nodes',
    fallback: 'only jobs outside a sandbox have the network',
  }),
  env: defineOption(variablesSchema, {
    traits: ['changesWorker', 'changesResult'],
    flag: '--env',
    unit: 'variables',
    group: 'code',
    help: 'variables of the job; logs hide their values, and the cluster encrypts them',
    fallback: 'outside a sandbox, the variables of your shell',
  }),
  read: defineOption(nodePathsSchema, {
    traits: ['changesWorker', 'ofPool'],
    flag: '--read',
    unit: 'paths',
    group: 'code',
    help: 'folders or files of the nodes that a sandbox may read',
    fallback: 'none; outside a sandbox, all that you may read',
  }),
  write: defineOption(nodePathsSchema, {
    traits: ['changesWorker', 'ofPool'],
    flag: '--write',
    unit: 'paths',
    group: 'code',
    help: 'folders of the nodes that a sandbox, or a command that uses the programs of a host, may read, write and create',
    fallback: 'none; in other jobs, all that you may write',
  }),
  outputFiles: defineOption(z.boolean(), {
    traits: ['changesWorker', 'changesResult'],
    flag: '--output-dir',
    unit: 'switch',
    placeholder: 'dir',
    group: 'common',
    help: 'with --sandbox: keep the files in the working directory',
    fallback: 'they are discarded',
  }),
  strictJson: defineOption(z.boolean(), {
    traits: ['changesWorker', 'changesResult'],
    flag: '--set strict-json',
    unit: 'switch',
    group: 'results',
    help: 'reject NaN and class instances in results',
    fallback: 'NaN of Python becomes null, and an instance of JavaScript plain data',
    needs: 'script',
  }),
  shareWorkers: defineOption(z.boolean(), {
    traits: ['changesWorker'],
    flag: '--set share-workers',
    unit: 'switch',
    group: 'code',
    help: 'with --sandbox: use the idle workers of your earlier jobs with the same script and settings',
    fallback: 'each job starts its own workers',
    needs: 'script',
  }),
  batchSize: defineOption(z.int().min(1).max(limits.batchedItemsMax), {
    traits: ['needsLeader', 'ofPoolJob'],
    flag: '--set batch-size',
    unit: 'count',
    group: 'code',
    help: 'call map with an array of up to this number of items; it returns an array of the same length, or nothing',
    fallback: 'one item, without an array',
    needs: 'mapFunction',
  }),
  resume: defineOption(z.boolean(), {
    traits: [],
    flag: '--resume',
    unit: 'switch',
    group: 'results',
    help: 'skip the items that have succeeded in your earlier jobs with the same folder, command and parameters',
    fallback: 'all items run',
    needs: 'items',
  }),
  retries: defineOption(z.int().min(0).max(100), {
    traits: ['ofPoolJob'],
    flag: '--set retries',
    unit: 'count',
    group: 'failures',
    help: 'number of retries of an item after an error, a crash or a timeout',
    fallback: `${jobDefaults.retries}; none with network, write or batchSize, or outside a sandbox`,
    needs: 'repeatable',
  }),
  retryDelayMs: defineOption(z.int().min(0).max(limits.retryDelayMsMax), {
    traits: ['ofPool', 'ofPoolJob'],
    flag: '--set retry-delay',
    unit: 'duration',
    group: 'failures',
    help: 'pause before the first retry, which doubles with each retry up to a day, and varies by 20 % for each job and item',
    fallback: 'none, then 1s, 2s, up to 60s',
    needs: 'repeatable',
  }),
  tolerate: defineOption(z.union([z.int().min(0), shareSchema]), {
    traits: ['ofPoolJob'],
    flag: '--tolerate',
    unit: 'share',
    group: 'failures',
    help: 'items that may fail without failing the job: a share like 5%, or a number',
    fallback: String(jobDefaults.tolerate),
    needs: 'items',
  }),
  halt: defineOption(z.string().regex(haltPattern, 'expected a text like "now", "soon,fail=3" or "now,fail=10%"'), {
    traits: ['ofPoolJob'],
    flag: '--halt',
    unit: 'halt',
    group: 'failures',
    help: 'stop soon (running items end normally) or now, when more items failed than tolerated; now,fail=3 or soon,fail=10% name the failures',
    fallback: 'all items run',
    needs: 'items',
  }),
  timeoutMs: defineOption(z.int().min(100).max(limits.timeoutMsMax), {
    traits: ['ofPool', 'ofPoolJob'],
    flag: '--set progress-timeout',
    unit: 'duration',
    group: 'failures',
    help: 'time without progress after which an attempt is stopped',
    fallback: 'none',
  }),
  deadlineMs: defineOption(z.int().min(1_000).max(limits.deadlineMsMax), {
    traits: ['ofPoolJob'],
    flag: '--deadline',
    unit: 'duration',
    group: 'failures',
    help: 'time after its submission or its start time at which the job fails if it has not ended',
    fallback: 'none',
  }),
  ...schedulingOptions,
  limits: defineOption(resourceLimitsSchema, { traits: ['changesWorker', 'ofPool'] }),
  // The following options have no flag.
  hosts: defineOption(hostsSchema, { traits: [] }),
  context: defineOption(
    z
      .record(z.string(), z.unknown())
      .describe(
        'a small JSON object that a script reads as `das.context`. Unlike `params`, it travels with each part, so jobs with different values can share workers',
      ),
    { traits: ['changesResult'] },
  ),
  callerContext: defineOption(
    z
      .record(z.string(), z.unknown())
      .describe(
        'a small JSON object that describes the caller, such as its tenant. A script reads it as `das.context.callerContext`. Unlike `context`, a repeated submission need not have the same',
      ),
    { traits: ['changesResult'] },
  ),
  surroundings: defineOption(surroundingsSchema, { traits: ['changesWorker', 'changesResult'] }),
  metadata: defineOption(
    z
      .record(z.string(), z.unknown())
      .describe(
        'a small JSON object that describes the job for its submitter, such as the ID of an upload. The job shows it, a retry inherits it, and the script does not get it',
      ),
    { traits: ['ofPoolJob'] },
  ),
  reuse: defineOption(
    jobIdSchema.describe(
      'keep the results of equal items from this earlier job. If it differs, the submission is refused; with `resume`, all items run instead',
    ),
    { traits: [] },
  ),
  sample: defineOption(
    z
      .int()
      .min(1)
      .max(limits.sampleMax)
      .describe(
        'run only this number of items, to try the script; lists omit such a job, and it is deleted after an hour',
      ),
    { traits: [] },
  ),
  keep: defineOption(
    z
      .boolean()
      .describe(
        'if false, the job is deleted with its items, results and objects once it has ended and nobody has followed it for a minute; of a job with a log or with rejected results, the log, the counts and the failures stay',
      ),
    { traits: [] },
  ),
  objects: defineOption(
    z
      .array(digestSchema)
      .max(limits.objectsPerSubmissionMax)
      .describe('objects that the script opens with `das.object`; they are kept as long as the job'),
    { traits: ['changesResult'] },
  ),
  origin: defineOption(originSchema, { traits: [] }),
} satisfies Record<string, JobOption>);
export type JobOptions = z.infer<typeof jobOptionsSchema>;

/** Returns the names of the options that lack a trait. An unknown option is not among them, so it is treated with caution. */
export const listOptionsWithout = (trait: JobOption['traits'][number]): string[] =>
  Object.entries(jobOptionsSchema.shape).flatMap(([name, { traits }]) => (traits.includes(trait) ? [] : name));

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
  delayMs: true,
  startAt: true,
});
