import {
  type CommandSpec,
  type Functions,
  type Submission,
  Fault,
  commandSchema,
  withUnixLines,
  hasSharedLimit,
  hasTrait,
  createFieldFault,
} from '@das/contracts';
import type { FieldUse } from '@das/contracts/parallel';
import type { CheckedSubmission, CheckedCode } from './checked-submission.js';

/** Maximum length of one process argument in bytes (Linux: MAX_ARG_STRLEN without the final NUL). */
const shellBytesMax = 131_071;
/** Maximum length of a job name that is derived from the job's command, in characters. */
const nameCharsMax = 60;

/**
 * Checks the command of a submission and fills in its defaults.
 * @throws Fault REQUEST_INVALID with the name of the field.
 */
export function withCommand(submission: CheckedSubmission): CheckedSubmission {
  const { code, command } = submission;
  if (!hasTrait(code.language, 'runsCommand')) {
    if (command === undefined) return submission;
    throw createInvalidFault('command', 'the script is not a command', 'code.language "command" together with command');
  }
  const spec = commandSchema.parse(command ?? {});
  // A command that returns files needs one process for each item. Otherwise the node could not know which item has written a file.
  // The node also controls when an item starts only if the item has its own process.
  const needsOwnProcess =
    submission.outputFiles === true ||
    submission.rate !== undefined ||
    hasSharedLimit(submission) ||
    (submission.itemsPerSlot ?? 1) > 1;
  const watchesItems = spec.timed === true || spec.live === true || spec.skip !== undefined;
  const perItem = spec.perItem || ((needsOwnProcess || watchesItems) && spec.once !== true);
  const whole = { ...spec, perItem };
  const given = withUnixLines(code.text);
  const text = whole.run === 'words' && given.trim() === '' ? whole.words.join(' ') : given;
  check(whole, text);
  if (whole.once === true) checkOnce(whole, submission);
  else if (whole.stdin !== undefined)
    throw createInvalidFault(
      'command.stdin',
      'a command with items reads them from standard input',
      'once, or no stdin',
    );
  else if (whole.graceMs !== undefined)
    throw createInvalidFault(
      'command.graceMs',
      'only a command that runs once has a grace period',
      'once, or no graceMs',
    );
  else if (submission.input === undefined)
    throw new Fault('INPUT_MISSING', 'the command has no items; to run it once, use das exec -- PROGRAM ARGUMENT…', {
      field: 'input',
      expected: 'items or a range, or a command with `once`',
    });
  return { ...submission, code: { ...code, text }, command: whole };
}

function check({ run, words }: CommandSpec, text: string): void {
  if (run === 'words' && (words[0] ?? '') === '')
    throw createInvalidFault('command.words', 'the program is missing', 'the program and its arguments');
  if (run === 'shell' && words.length > 0)
    throw createInvalidFault('command.words', 'a shell command takes no words', 'no words, or run: "words" or "file"');
  if ([text, ...words].some((word) => word.includes('\0')))
    throw createInvalidFault('code.text', 'the command contains a NUL character', 'text without NUL characters');
  if (run === 'shell' && new TextEncoder().encode(text).length > shellBytesMax)
    throw createInvalidFault(
      'code.text',
      'the shell command is too long',
      `at most ${shellBytesMax} bytes, or run: "file"`,
    );
}

/** Checks that a command that runs once has no items. */
function checkOnce({ perItem }: CommandSpec, { input }: CheckedSubmission): void {
  if (perItem) throw createInvalidFault('command.perItem', 'a command that runs once has no items', 'once or perItem');
  if (input !== undefined && !('job' in input))
    throw new Fault('INPUT_UNEXPECTED', 'a command that runs once takes no items', {
      field: 'input',
      expected: 'no input, or a command without `once`',
    });
}

/** Returns the name of a program without its folders, for lists of jobs. */
export const toFilename = (program = ''): string => program.split('/').at(-1)?.slice(0, nameCharsMax) || 'command';

const nothing = { split: false, combine: false, reduce: false, gather: false };

/** Returns the functions of a command: `main` if it runs once, otherwise `map`. */
export const listCommandFunctions = ({ command }: Submission): Functions => ({
  ...nothing,
  map: command?.once !== true,
  main: command?.once === true,
});

/** Returns true if the command gets each line unchanged, which is the default. With `items: "json"` it gets JSON, and `{NAME}` needs fields. */
export const readsLines = ({ command }: Pick<Submission, 'command'>, fieldUses: readonly FieldUse[] = []): boolean =>
  command !== undefined && command.items !== 'json' && !fieldUses.some(({ kind }) => kind === 'required');

/** Words that can precede a program in shell text: assignments and keywords. */
const prefix = /^(\w+=.*|[!{]|if|then|else|while|until|do|time|exec|env)$/;
/** Commands that only prepare the work, or that end a block. */
const preparation = /^(set|cd|export|source|\.|module|mkdir|trap|ulimit|umask|for|read|test|\[+|fi|done|\})$/;

/** Returns the first program of shell text. The result is only a name for lists, so unusual syntax needs no exact parser. */
function findProgram(text: string): string | undefined {
  return text
    .replace(/'[^']*'|"[^"]*"|\$\([^()]*\)|(?<!\S)#.*|>&/g, '?')
    .split(/[\n;&|()]/)
    .map((command) => command.split(/\s+/).find((word) => word !== '' && !prefix.test(word)) ?? '')
    .find((word) => /(^|\/)[\w.+-]+$/.test(word) && !preparation.test(word));
}

/** Returns the name of a job that was submitted without a name. */
export function createJobName({ language, filename, text }: CheckedCode): string {
  if (!hasTrait(language, 'runsCommand')) return filename;
  if (filename === 'command') return toFilename(findProgram(text));
  if (filename !== 'job.py') return filename;
  const [first = ''] = text.trim().split('\n');
  return first.length <= nameCharsMax ? first : `${first.slice(0, nameCharsMax)}…`;
}

const createInvalidFault = (field: string, reason: string, expected: string): Fault =>
  createFieldFault(field, reason, { expected });
