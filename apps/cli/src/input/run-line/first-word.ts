/* Classifies the first argument of `das run`. It is a command if the user's shell can run it. Any other file is a script. */
import { type Stats, lstatSync, readdirSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { detectLanguage } from '@das/contracts';
import { isSimilar, tryOr } from '@das/kernel';
import { findShellProgram } from '@das/platform/basics';
import type { Command } from 'commander';
import { markCommand } from '../../core/syntax/mark-command.js';
import type { Arity } from '../../core/syntax/read-flag.js';
import { UsageError } from '../../core/parse.js';
import type { ProcessIo } from '../../process-io.js';
import { isArchive } from '../code.js';

type Place = Pick<ProcessIo, 'cwd' | 'env' | 'callerVariables'>;

/** The keywords and built-in commands of bash with which a command can begin. */
const ofTheShell = new Set(
  `. alias builtin case cd command coproc declare echo eval exec exit export false for function getopts hash if kill let mapfile popd printf
  pushd pwd read readarray readonly select set shift shopt source test time times trap true type typeset ulimit umask unset until wait while`.split(
    /\s+/,
  ),
);

/** Returns the arguments of `das` in the form that its parser needs, see {@link markCommand}. Sets the settings of the GNU options. @throws UsageError. */
export function prepareArguments(program: Command, args: readonly string[], place: Place): readonly string[] {
  const run = program.commands.find((one) => one.name() === 'run');
  const options = [...program.options, ...(run?.options ?? [])];
  const flags = options.flatMap(({ short, long, variadic, required, optional }) => {
    const arity: Arity = variadic ? 'many' : required ? 'one' : optional ? 'optional' : 'none';
    return [short, long].flatMap((flag) => (flag === undefined ? [] : [[flag, arity] as const]));
  });
  const marked = markCommand(args, {
    flags: new Map(flags),
    isScript: (word) => isScript(word, place),
    isProgramFile: (word) => isProgramFile(word, place),
    endsFiles: createEndsFiles(place),
  });
  run?.setOptionValue('gnu', marked.options);
  return marked.args;
}

/** Returns whether a word names a script, a folder or an archive. A missing file counts if it has the extension of a script. */
export function isScript(word: string, place: Place): boolean {
  const stats = examine(word, place);
  const isNamedSo = detectLanguage(word) !== undefined || isArchive(word);
  if (stats === undefined) return isNamedSo && findMissingProgram(word, place) !== undefined;
  if (word === '.' || !canRun(word, place)) return true;
  // A file or folder of the current folder never takes the place of the program that the shell would start (ADR 24).
  return isNamedSo && findShellProgram(word, place.cwd, place.env['PATH']) === resolve(place.cwd, word);
}

/**
 * Returns a function that gets the words after `--input` or `--files` in their order, and says whether one begins the command. That function
 * throws UsageError if a file has the name of a program, because the file would make a later word the command.
 */
function createEndsFiles(place: Place): (word: string) => boolean {
  let ambiguous: string | undefined;
  return (word) => {
    if (!canRun(getProgram(word) ?? '', place)) return false;
    // A pattern such as * also matches a link without a target.
    const isFile = tryOr(() => Boolean(lstatSync(resolve(place.cwd, word))), false);
    if (isFile && !word.includes('/')) ambiguous ??= word;
    if (isFile || ambiguous === undefined) return !isFile;
    throw new UsageError(`${ambiguous} is both a file and a program, so the start of the command is unclear`, {
      hint: 'put -- before the command',
    });
  };
}

/** Returns whether a word is the path of a file that the shell can run. */
export const isProgramFile = (word: string, place: Place): boolean => word.includes('/') && canRun(word, place);

/** Returns the first program of shell text, if this machine lacks it and a host can have it. A relative path is a file of the job. */
export function findHostOnlyProgram(text: string, place: Place): string | undefined {
  const name = findMissingProgram(text, place);
  return name === undefined || name.indexOf('/') > 0 || examine(name, place)?.isFile() === true ? undefined : name;
}

/** `hasHosts` says whether the job names SSH hosts. @throws UsageError if shell text begins with a program that does not exist. */
export function checkFirstProgram(text: string, place: Place, hasHosts: boolean): void {
  const name = findMissingProgram(text, place);
  if (name === undefined) return;
  if (examine(name, place) !== undefined)
    throw new UsageError(`the shell cannot run ${name}`, {
      hint: `name its interpreter, as in bash ${name}, or make it executable and write ${name.includes('/') ? '' : './'}${name}`,
    });
  const message = `${name} is neither a file nor a program`;
  const question = suggestSimilarPath(name, place);
  if (hasHosts && findHostOnlyProgram(text, place) !== undefined)
    throw new UsageError(message, {
      hint: `${question ?? 'check the name.'} If only the hosts have the program, add --host-programs`,
    });
  throw new UsageError(message, {
    hint: question ?? `check the name; if only other machines have the program, write --command '${name} {}'`,
  });
}

/** Returns a question that names a similar entry in the folder of a missing path, if there is one. */
export function suggestSimilarPath(path: string, place: Place): string | undefined {
  const similar = listNames(dirname(path), place).find((file) => isSimilar(file, basename(path)));
  return similar && `did you mean ${join(dirname(path), similar)}?`;
}

function findMissingProgram(text: string, place: Place): string | undefined {
  const name = getProgram(text);
  return name === undefined || canRun(name, place) ? undefined : name;
}

/** Returns the first word of shell text, unless only the shell knows its value or it defines a function. */
const getProgram = (text: string): string | undefined =>
  /^\s*([\p{L}\p{N}_./+@-]+)(?=$|[\s;&|])(?!\s*\()/u.exec(text)?.[1];

const canRun = (name: string, place: Place): boolean =>
  isOfShell(name, place) || findShellProgram(name, place.cwd, place.env['PATH']) !== undefined;

/** Returns whether the shell runs a name itself: as a keyword, a built-in command or an exported function. */
export function isOfShell(name: string, { env, callerVariables }: Place): boolean {
  // The shell of the launcher drops exported functions from `env`.
  const variable = `BASH_FUNC_${name}%%`;
  const isFunction = env[variable] !== undefined || callerVariables?.includes(`${variable}=`) === true;
  return ofTheShell.has(name) || isFunction;
}

const examine = (word: string, { cwd }: Place): Stats | undefined =>
  tryOr(() => statSync(resolve(cwd, word)), undefined);

const listNames = (folder: string, { cwd }: Place): string[] => tryOr(() => readdirSync(resolve(cwd, folder)), []);
