import { resolve } from 'node:path';
import { type Variables, variableNameRule, variableNameSchema } from '@das/contracts';
import { UsageError } from '../core/parse.js';
import type { ProcessIo } from '../process-io.js';
import { readFileText } from './read-files.js';

/* No error of this file shows a value or an invalid name, because both may be secrets. */

export interface VariableOptions {
  readonly env?: readonly string[];
}

type Entry = readonly [name: string, value?: string | undefined];

/** Returns the variables of `--env NAME[=VALUE]` and `--env @FILE`, or undefined if there are none. Later values win. @throws UsageError. */
export async function readVariables(
  { env = [] }: VariableOptions,
  io: Pick<ProcessIo, 'env' | 'cwd' | 'callerVariables' | 'callerNodeOptions'>,
): Promise<Variables | undefined> {
  const ofCaller = { ...io.env, NODE_OPTIONS: io.callerNodeOptions ?? io.env['NODE_OPTIONS'] };
  const entries: [string, string][] = [];
  for (const given of env.flatMap((word) => listNames(word, io))) {
    const file = given.startsWith('@') ? given.slice(1) : undefined;
    const [name = '', value] = given.split(/=(.*)/s);
    const read: Entry[] =
      file === undefined
        ? [[name, value]]
        : parseEnvFile(await readFileText(resolve(io.cwd, file), file, '--env'), file);
    entries.push(
      ...read.map((entry) => completeEntry(entry, ofCaller, file === undefined ? '--env' : `--env ${given}`)),
    );
  }
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}

/** As in GNU parallel, commas separate names. `_` and exported functions are omitted, because a workspace job has them anyway. */
function listNames(word: string, { env, callerVariables }: Pick<ProcessIo, 'env' | 'callerVariables'>): string[] {
  if (/^@|=/.test(word)) return [word];
  const isFunction = (variable: string): boolean =>
    variable in env || callerVariables?.includes(`${variable}=`) === true;
  return word.split(',').filter((name) => name !== '_' && !isFunction(`BASH_FUNC_${name}%%`));
}

/** Checks `--env` of `das up` and `das join`, which takes only the names of variables that are set. @throws UsageError. */
export function checkNodeVariables(names: readonly string[], env: ProcessIo['env']): void {
  if (names.some((name) => name.includes('=')))
    throw new UsageError('--env of a node takes no value, because the value would stay in the process list', {
      field: '--env',
      hint: 'run export NAME=VALUE first, and then give --env NAME',
    });
  for (const name of names) completeEntry([name], env, '--env');
}

function completeEntry([name, given]: Entry, env: ProcessIo['env'], field: string): [string, string] {
  if (!variableNameSchema.safeParse(name).success)
    throw new UsageError(`${field} has a name that is not permitted`, { field, expected: variableNameRule });
  const value = given ?? env[name];
  if (value !== undefined) return [name, value];
  throw new UsageError(`the variable ${name} is not set`, { field, hint: `run export ${name}=VALUE first` });
}

/** One entry of a file, a comment or an empty line. A value in quotes can have several lines. */
const entryPattern =
  /[ \t]*(?:#.*|(?:export[ \t]+)?(\w+)[ \t]*(?:=[ \t]*(?:"((?:[^"\\]|\\[\s\S])*)"|'([^']*)')[ \t]*(?:#.*)?|=(?![ \t]*["'])(.*))?)?(?:\r?\n|$)/gy;

/** The parser of Node.js is not used, because it skips invalid lines silently, and cuts a password at its first `#`. */
function parseEnvFile(text: string, file: string): Entry[] {
  const matches = [...text.matchAll(entryPattern)];
  const read = matches.map(([whole]) => whole).join('');
  if (read.length < text.length)
    throw new UsageError(`line ${read.split('\n').length} of ${file} is not valid`, {
      field: '--env',
      expected: 'NAME=VALUE, NAME="VALUE", NAME or a comment with #',
    });
  return matches.flatMap(([, name, double, single, plain]): Entry[] => {
    const unescaped = double?.replaceAll(/\\([n"\\$])/g, (_, sign: string) => (sign === 'n' ? '\n' : sign));
    return name === undefined ? [] : [[name, unescaped ?? single ?? plain?.replace(/\s#.*/, '').trim()]];
  });
}
