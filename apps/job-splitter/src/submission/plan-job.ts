import {
  Fault,
  type Functions,
  type InputKind,
  type JobSpec,
  type StoredOptions,
  type Submission,
  defaultLanguage,
  getOpenInput,
  hasTrait,
  getDefaultRetries,
  jobDefaults,
  jobOptionsSchema,
  runtimes,
} from '@das/contracts';
import { checkOptions } from './check-options.js';
import type { CheckedCode, CheckedSubmission } from './checked-submission.js';
import { listCommandFunctions } from './command.js';
import { checkFunctions } from './resubmission-rules.js';

/** The result of {@link planJob}. */
export interface JobPlan {
  /** The functions that the job runs. If the script defines both `map` and `main`, the job does not run `main`. */
  readonly functions: Functions;
  readonly input: InputKind;
  readonly options: StoredOptions;
}

/**
 * Decides where the items of a job come from, and checks that the submission is compatible with the script. `earlier` is the job whose
 * items the submission uses.
 * @throws Fault SCRIPT_NO_FUNCTION | INPUT_MISSING | INPUT_UNEXPECTED | REQUEST_INVALID.
 */
export function planJob(
  submission: CheckedSubmission,
  defined: Functions,
  buckets: number,
  earlier?: JobSpec,
): JobPlan {
  const { code, command, requiresMap } = submission;
  if (requiresMap === true) checkMap(defined, code);
  const selected = hasTrait(code.language, 'runsCommand')
    ? listCommandFunctions(submission)
    : selectFunctions(defined, code);
  if (earlier !== undefined) checkFunctions(earlier, selected, code.filename);
  const functions = earlier === undefined ? selected : { ...selected, split: false };
  const input = earlier === undefined ? toInputKind(submission, functions) : toStoredInput(earlier.input);
  checkOptions(submission, { language: code.language, functions, input });
  const defaults = {
    ...jobDefaults,
    ...(functions.reduce && { buckets }),
    retries: command?.once === true ? 0 : getDefaultRetries(submission),
    ...(getOpenInput({ input }) && { tolerate: '100%' }),
  };
  return { functions, input, options: completeOptions(submission, defaults) };
}

function completeOptions(submission: Submission, defaults: StoredOptions): StoredOptions {
  const given = Object.entries(submission).filter(
    ([name, value]) => value !== undefined && name in jobOptionsSchema.shape,
  );
  return { ...defaults, ...Object.fromEntries(given) };
}

/** The items that `split` has returned are stored as blocks. The items of an open job are complete when it is retried. */
const toStoredInput = (input: InputKind): InputKind =>
  input.kind === 'split' || getOpenInput({ input }) ? { kind: 'blocks' } : input;

const mainOnly: Functions = { split: false, map: false, combine: false, reduce: false, gather: false, main: true };

/** Ordinary programs often define `main`. So the client runs an executable file as a program after `SCRIPT_NO_FUNCTION`. */
function checkMap({ map, split }: Functions, { filename }: CheckedCode): void {
  if (map) return;
  if (!split) throw new Fault('SCRIPT_NO_FUNCTION', `${filename} defines no map`, { field: 'requiresMap' });
  throw new Fault('REQUEST_INVALID', `${filename} defines split without map`, {
    field: 'code.text',
    hint: 'define map(item); or, to run the file as a program, put its interpreter before its name',
  });
}

function selectFunctions(defined: Functions, { language, filename }: CheckedCode): Functions {
  if (!defined.map && defined.main) return mainOnly;
  if (!defined.map) {
    throw new Fault('SCRIPT_NO_FUNCTION', `${filename} defines neither map nor main`, {
      field: 'code.text',
      expected:
        'map(item) or main(params); optionally split(params), reduce(key, values), combine(key, values), gather(results)',
      hint: runtimes[language ?? defaultLanguage].mapHint,
    });
  }
  if (defined.combine && !defined.reduce) {
    throw new Fault('REQUEST_INVALID', `${filename} defines combine without reduce`, {
      field: 'code.text',
      expected: 'reduce(key, values) in addition to combine(key, values)',
    });
  }
  return { ...defined, main: false };
}

function toInputKind({ input, sample = Infinity }: Submission, functions: Functions): InputKind {
  if (input !== undefined && functions.main)
    throw createInputFault('the script defines only main(params), which takes no items');
  if (input !== undefined && functions.split)
    throw createInputFault('the script defines split(params), which creates the items; remove it or the input');
  if (functions.main) return { kind: 'none' };
  if (functions.split) return { kind: 'split' };
  if (input === undefined) {
    throw new Fault('INPUT_MISSING', 'the script defines map(item), but the job has no items', {
      field: 'input',
      expected: 'items, a range, or a script that defines split(params)',
      hint: 'send input.items, input.range or the part `input`, or define split(params) in the script',
    });
  }
  if ('range' in input) {
    const [from, to] = input.range;
    return { kind: 'range', from, to: Math.min(to, from + sample) };
  }
  if ('open' in input) return { kind: 'blocks', open: input.open };
  const files = 'files' in input || ('format' in input && input.format === 'files');
  return { kind: 'blocks', files };
}

function createInputFault(reason: string): Fault {
  return new Fault('INPUT_UNEXPECTED', reason, { field: 'input', expected: 'no input' });
}

/** Returns the default number of buckets: two per slot of the cluster, so that buckets of different sizes are distributed evenly. */
export function getDefaultBuckets(slots: number): number {
  return Math.min(64, Math.max(1, 2 * slots));
}
