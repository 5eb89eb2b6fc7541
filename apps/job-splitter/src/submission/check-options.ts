import {
  type JobSpec,
  type OptionNeed,
  type Submission,
  Fault,
  countRunningItems,
  formatOptions,
  getOpenInput,
  jobDefaults,
  optionFields,
  optionNeeds,
  hasTrait,
  createFieldFault,
} from '@das/contracts';
import { findTableOption } from '@das/input';

type JobKind = Pick<JobSpec, 'functions' | 'input'> & Partial<Pick<JobSpec, 'language'>>;

/**
 * Values that state only what a job does anyway if the option does not apply to it. A stored submission contains them, and it must be
 * accepted again.
 */
const neutral = formatOptions(optionFields, {
  ...jobDefaults,
  retries: 0,
  command: { items: 'text', results: 'text' },
});

const resubmissionHint = '; if the old job has it, submit a new job, because a retry keeps every option';

/** @throws Fault REQUEST_INVALID if an option of the submission would have no effect on this kind of job. */
export function checkOptions(submission: Submission, { language, functions, input }: JobKind): void {
  const isCommand = hasTrait(language, 'runsCommand') && functions.map;
  const has: Record<OptionNeed, boolean> = {
    items: functions.map,
    reduce: functions.reduce,
    steps: !functions.map || functions.reduce || functions.gather,
    script: !hasTrait(language, 'runsCommand'),
    mapFunction: functions.map && !isCommand,
    python: hasTrait(language, 'usesPythonPackages'),
    command: isCommand,
    lines: isCommand && !(input.kind === 'blocks' && input.files === true),
    processLimits: hasTrait(language, 'lowersOwnLimits'),
    repeatable: submission.command?.once !== true,
    storedFiles: submission.outputFiles === true || !hasTrait(language, 'runsCommand'),
  };
  const isResubmission = submission.input !== undefined && 'job' in submission.input;
  const unmet = optionFields.filter(({ needs }) => needs !== undefined && !has[needs]);
  const given = formatOptions(unmet, submission);
  for (const { path, needs } of unmet) {
    if (needs === undefined || given[path] === undefined || given[path] === neutral[path]) continue;
    throw createFieldFault(path, `this option applies only to ${optionNeeds[needs]}`, {
      hint: `submit the job without this option${isResubmission ? resubmissionHint : ''}`,
    });
  }
  checkBatches(submission, input);
  checkItemsPerSlot(submission);
  if (getOpenInput({ input }) !== undefined) checkOpenJob(submission);
}

/** The options that an open job cannot have, with the reasons. */
const notForOpenJobs = {
  halt: 'failed items never end an open job',
  resume: 'results are reused when a job is submitted, and an open job has no items then',
  reuse: 'results are reused when a job is submitted, and an open job has no items then',
  sample: 'the client of an open job decides how many items it adds',
  delayMs: 'the client of an open job decides when it adds items',
  startAt: 'the client of an open job decides when it adds items',
} as const;

function checkOpenJob(submission: Submission): void {
  for (const [field, reason] of Object.entries(notForOpenJobs))
    if (submission[field as keyof typeof notForOpenJobs] !== undefined)
      throw createFieldFault(field, reason, { hint: 'submit the job without this option' });
}

/** @throws Fault REQUEST_INVALID if the other options do not let a worker run several items at once. */
function checkItemsPerSlot(submission: Submission): void {
  const { itemsPerPart } = submission;
  const running = countRunningItems(submission);
  if (itemsPerPart === undefined || itemsPerPart >= running) return;
  const reason = `a slot runs one part at a time, so parts of ${itemsPerPart} cannot provide ${running} items at once`;
  throw createFieldFault('itemsPerSlot', reason, {
    hint: `use --set items-per-part=${running} or more`,
  });
}

/** @throws Fault REQUEST_INVALID if the input or the other options do not permit batches. */
function checkBatches({ batchSize, itemsPerPart, outputFiles }: Submission, input: JobKind['input']): void {
  if (batchSize === undefined) return;
  if (input.kind === 'blocks' && input.files === true)
    throw createFieldFault(
      'batchSize',
      'a worker gets uploaded files one after the other, so they cannot form a batch',
      {
        hint: 'submit the job without this option, or pass the paths of the files as items',
      },
    );
  if (outputFiles === true)
    throw createFieldFault('batchSize', 'each output file belongs to one item, but a batch has several', {
      hint: 'submit the job without this option, or write the files to a folder that --write names',
    });
  if (itemsPerPart !== undefined && itemsPerPart % batchSize !== 0)
    throw createFieldFault(
      'itemsPerPart',
      `parts of ${itemsPerPart} items cannot be divided into batches of ${batchSize}`,
      {
        hint: `omit this option, or use a multiple of ${batchSize}`,
      },
    );
}

/** Checks that the options for tables can take effect. @throws Fault REQUEST_INVALID. */
export function checkInputFormat({ input }: Pick<Submission, 'input'>): void {
  if (input === undefined || !('format' in input)) return;
  if (input.format === 'auto' || input.format === 'csv') return;
  const option = findTableOption(input);
  if (option === undefined) return;
  throw new Fault('REQUEST_INVALID', `the option ${option} applies only to tables, but the format is ${input.format}`, {
    field: `input.${option}`,
    hint: 'remove the option, or use --format csv',
  });
}
