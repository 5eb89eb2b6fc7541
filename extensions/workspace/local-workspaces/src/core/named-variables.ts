import type { Variables } from '@das/contracts';
import type { LocalJobRecord } from './manifest.js';

/** Each shell sets these variables itself, so an item never gets the value of its submitter. */
export const shellVariables: ReadonlySet<string> = new Set(['_', 'OLDPWD', 'PWD', 'SHLVL']);

/** Returns the name of the function that bash has exported in a variable, or undefined for any other variable. */
export const toFunctionName = (variable: string): string | undefined => /^BASH_FUNC_(.*)%%$/.exec(variable)?.[1];

/** Returns the variables that a text expands with `$`, and for each word the variable of a function with that name. */
export const findExpanded = (text: string): string[] => [
  ...[...text.matchAll(/\$\{?[#!]?(\w+)/g)].map((match) => match[1]!),
  ...(text.match(/[\w.:-]+/g) ?? []).map((word) => `BASH_FUNC_${word}%%`),
];

/** Arithmetic reads a variable without `$`. */
const findRead = (text: string): string[] => [
  ...findExpanded(text),
  ...text
    .split('((')
    .slice(1)
    .flatMap((rest) => rest.split('))', 1)[0]!.split(/\W+/)),
];

type Command = Pick<LocalJobRecord, 'shellText' | 'code'> & { readonly variables: Variables };

/** Returns the variables that the command of a job names, also through exported functions, whether they are set or not. */
export function listNamedVariables({ shellText = '', code, variables }: Command, find = findRead): Set<string> {
  const names = new Set(find([shellText, ...(code.command?.words ?? [])].join(' ')));
  // The loop also visits the names that it adds.
  for (const name of names) {
    const body = toFunctionName(name) === undefined ? undefined : variables[name];
    for (const inner of find(body ?? '')) names.add(inner);
  }
  for (const name of shellVariables) names.delete(name);
  return names;
}

/** Returns the variables of a job whose names occur in its command. A name counts without `$` too, as in `printenv NAME`. */
export function listMentionedVariables(job: Command): string[] {
  const texts = [job.shellText ?? '', ...(job.code.command?.words ?? []), ...listNamedVariables(job)];
  return texts.flatMap((text) => text.split(/\W+/)).filter((word) => Object.hasOwn(job.variables, word));
}
