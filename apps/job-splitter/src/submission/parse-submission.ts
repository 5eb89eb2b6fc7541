import {
  Fault,
  type Language,
  type Submission,
  createFieldFault,
  createValidationFault,
  defaultLanguage,
  detectLanguage,
  hasTrait,
  languageSchema,
  languages,
  limits,
  scriptLanguages,
  submissionSchema,
} from '@das/contracts';
import { formatExactJson, hasExactNumber } from '@das/input';
import { compileIfHot } from '@das/messaging';
import { itemsMax } from './input/blocks.js';
import { checkInputFormat } from './check-options.js';
import { toFilename, withCommand } from './command.js';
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
  const parsed = compileIfHot(submissionSchema).safeParse(value);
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
  const bytes = Buffer.byteLength(formatExactJson(params));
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
  throw new Fault(
    'REQUEST_INVALID',
    `the range ${from}:${to} ${from > to ? 'ends before it begins' : 'is too large'}`,
    {
      field: 'input.range',
      expected: `from ≤ to, at most ${itemsMax} integers, all within ±2^53`,
    },
  );
}

/** Maximum size of a JSON body in bytes, checked before parsing. It leaves space for a specification and a few inline items. */
export const jsonBodyBytesMax = limits.specBytesMax * 4;
