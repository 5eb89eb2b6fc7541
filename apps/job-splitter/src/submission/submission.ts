import {
  Fault,
  type Functions,
  type InputKind,
  type JobOptions,
  type JobSpec,
  type Language,
  type StoredOptions,
  type Submission,
  jobDefaults,
  detectLanguage,
  getOpenInput,
  languageSchema,
  languages,
  limits,
  submissionSchema,
  createFieldFault,
  createValidationFault,
  defaultLanguage,
  hasTrait,
  runtimes,
  scriptLanguages,
} from '@das/contracts';
import { formatExactJson, hasExactNumber } from '@das/input';
import { itemsMax } from './input/blocks.js';
import { checkInputFormat, checkOptions } from './check-options.js';
import { toFilename, listCommandFunctions, withCommand } from './command.js';
import { checkFunctions } from './resubmission-rules.js';
import type { CheckedCode, CheckedSubmission } from './checked-submission.js';

/** Maximum size of the parameters as JSON. Each assignment contains them, so large data must be sent as items. */
export const paramsBytesMax = 64 * 1024;
/** Maximum size of `context` and of `metadata` as JSON. A worker parses the context for each part, and each list of jobs contains both. */
const smallObjectBytesMax = 4 * 1024;

/**
 * Validates a submission.
 * @throws Fault REQUEST_INVALID with the name of the field; SCRIPT_LANGUAGE; SCRIPT_EMPTY.
 */
export function parseSubmission(value: unknown, archive = false): CheckedSubmission {
  const parsed = submissionSchema.safeParse(value);
  if (!parsed.success)
    throw createValidationFault(
      parsed.error,
      'the submission',
      findHint(parsed.error.issues[0]?.path),
      submissionSchema,
    );
  const submission = withCommand(withCode(parsed.data, archive));
  if (submission.command !== undefined || (!archive && submission.code.bundle === undefined))
    checkText(submission.code);
  checkParams(submission.params);
  checkContext(submission);
  checkSmallObject('callerContext', submission.callerContext, 'capture only IDs, such as that of the tenant');
  checkSmallObject('metadata', submission.metadata, 'store the data in your own database, and send only its ID');
  checkInputFormat(submission);
  if (submission.input !== undefined && 'range' in submission.input) checkRange(submission.input.range);
  return submission;
}

function findHint(path: readonly PropertyKey[] | undefined): string | undefined {
  if (path?.[0] === 'code')
    return 'send the script as code.text, or as the part `code` of a multipart request, before the part `input`';
  if (path?.[1] === 'delimiter') return 'name one character, such as ; or |, or the word tab';
  if (path?.[0] === 'input')
    return '{"items":[…]}, {"range":[from,to]}, {"grid":["a=1,2"]}, {"open":{}} or {"format":"auto"|"ndjson"|"json"|"csv"|"lines"} with the part `input`';
  return undefined;
}

/** Checks the code. The code may be omitted if a command is given as a list of words: a program and its arguments. */
function withCode(submission: Submission, archive: boolean): CheckedSubmission {
  const { code, command } = submission;
  if (code !== undefined) return { ...submission, code: checkCode(code, archive) };
  if ((command?.words.length ?? 0) === 0)
    throw new Fault('REQUEST_INVALID', 'the submission has no code', {
      field: 'code',
      expected: 'a script, or a command with words',
      hint: findHint(['code']),
    });
  const filename = toFilename(command?.words[0]);
  return { ...submission, command: { ...command!, run: 'words' }, code: { language: 'command', filename, text: '' } };
}

type GivenCode = NonNullable<Submission['code']>;

function checkCode({ text, bundle, ...code }: GivenCode, archive: boolean): CheckedCode {
  const bundled = archive || bundle !== undefined;
  const language = checkLanguage(code, bundled);
  if (hasTrait(language, 'runsCommand') && bundled && code.entry === undefined)
    return { language, filename: code.filename, text: text ?? '', bundle };
  checkForm({ ...code, text, bundle }, bundled);
  if (!bundled) return { language, filename: code.filename, text: text ?? '' };
  if (language === undefined || scriptLanguages.includes(language))
    return { language, filename: code.filename, text: '', bundle, entry: code.entry };
  throw new Fault('REQUEST_INVALID', `the language ${language} does not support bundles`, {
    field: 'code.language',
    expected: scriptLanguages.join(', '),
    hint: 'use a script as the entry of the bundle, and start the program from it',
  });
}

/** Returns the language of the code. Returns undefined for a bundle whose language is detected later from its entry. */
function checkLanguage(
  { language, filename }: Pick<CheckedCode, 'filename'> & { language?: string | undefined },
  bundled: boolean,
): Language | undefined {
  if (bundled && language === undefined) return undefined;
  const known = languageSchema.safeParse(language ?? detectLanguage(filename) ?? defaultLanguage);
  if (known.success) return known.data;
  throw new Fault('SCRIPT_LANGUAGE', `the language ${JSON.stringify((language ?? '').slice(0, 40))} is not supported`, {
    field: 'code.language',
    expected: languages.join(', '),
  });
}

/** Checks that the code is either text or a bundle. */
function checkForm(code: GivenCode, bundled: boolean): void {
  if (bundled && code.text !== undefined) {
    throw new Fault('REQUEST_INVALID', 'the code was sent as text and as a bundle', {
      field: 'code',
      expected: 'only one of code.text, code.bundle and the part `code`',
    });
  }
  if (!bundled && code.entry !== undefined) {
    throw new Fault('REQUEST_INVALID', 'code.entry names a file in a bundle, but the submission has no bundle', {
      field: 'code.entry',
      expected: 'code.bundle, or an archive as the part `code`',
    });
  }
  if (!bundled && code.text === undefined) {
    throw new Fault('REQUEST_INVALID', 'the submission has no script', {
      field: 'code.text',
      expected: 'code.text, code.bundle, or the part `code` of a multipart request',
      hint: findHint(['code']),
    });
  }
}

function checkText({ filename, text }: CheckedCode): void {
  if (text.trim() === '') {
    throw new Fault('SCRIPT_EMPTY', `the script ${filename} is empty`, {
      field: 'code.text',
      expected: 'a script that defines map(item) or main(params)',
    });
  }
}

function checkParams(params: Submission['params']): void {
  const bytes = new TextEncoder().encode(formatExactJson(params)).length;
  if (bytes <= paramsBytesMax) return;
  throw new Fault('REQUEST_INVALID', `the parameters have ${bytes} bytes as JSON`, {
    field: 'params',
    expected: `at most ${paramsBytesMax} bytes`,
    hint: 'send the data as items, or store it where every node can read it',
  });
}

function checkContext({ context, command }: Submission): void {
  if (context !== undefined && command !== undefined)
    throw createFieldFault('context', 'only a script can read `das.context`', { hint: 'give a command `params`' });
  checkSmallObject('context', context, 'send the data in the items, or as an object');
}

/** `hint` is the advice for a value that is too large. */
function checkSmallObject(field: string, value: object | undefined, hint: string): void {
  if (value === undefined) return;
  if (hasExactNumber(value))
    throw createFieldFault(field, 'it contains a number that JavaScript would change', {
      hint: 'send this number as a string',
    });
  const bytes = Buffer.byteLength(JSON.stringify(value));
  if (bytes > smallObjectBytesMax)
    throw createFieldFault(field, `it has ${bytes} bytes as JSON`, {
      expected: `at most ${smallObjectBytesMax} bytes`,
      hint,
    });
}

function checkRange([from, to]: readonly [number, number]): void {
  const safe = Number.isSafeInteger(from) && Number.isSafeInteger(to);
  if (safe && from <= to && to - from <= itemsMax) return;
  throw new Fault('REQUEST_INVALID', `the range ${from}:${to} is not valid`, {
    field: 'input.range',
    expected: `from ≤ to, at most ${itemsMax} integers, all within ±2^53`,
  });
}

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
  const {
    ownNodes: _nodes,
    series: _series,
    isUntrusted: _trust,
    staysLocal: _local,
    workspace,
    ...others
  } = submission;
  const { code, command, input: _, params: __, envFrom: _job, hostPrograms: _programs, ...rest } = others;
  const { requiresMap, idempotencyScope: _scope, workspaceName: _name, ...given } = rest;
  if (requiresMap === true) checkMap(defined, code);
  const selected = hasTrait(code.language, 'runsCommand')
    ? listCommandFunctions(submission)
    : selectFunctions(defined, code);
  if (earlier !== undefined) checkFunctions(earlier, selected, code.filename);
  const functions = earlier === undefined ? selected : { ...selected, split: false };
  const input = earlier === undefined ? toInputKind(submission, functions) : toStoredInput(earlier.input);
  checkOptions(submission, { language: code.language, functions, input });
  // A failed command has possibly changed the files of its submitter, and a shell would not repeat it either.
  const isLikeShell = workspace !== undefined && hasTrait(code.language, 'runsCommand');
  const defaults = {
    ...jobDefaults,
    ...(functions.reduce && { buckets }),
    ...((isLikeShell || command?.once === true) && { retries: 0 }),
    ...(getOpenInput({ input }) && { tolerate: '100%' }),
  };
  return { functions, input, options: completeOptions(given, defaults) };
}

function completeOptions(given: JobOptions, defaults: StoredOptions): StoredOptions {
  const defined = Object.entries(given).filter(([, value]) => value !== undefined);
  return { ...defaults, ...Object.fromEntries(defined) };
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

/** Maximum size of a JSON body in bytes, checked before parsing. It leaves space for a specification and a few inline items. */
export const jsonBodyBytesMax = limits.specBytesMax * 4;
