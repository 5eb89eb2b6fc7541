/* Applies the option `env` to the environment variables of this program. */
import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { variableNameSchema } from '@das/contracts';
import { containsToken, tryOr, unmaskedNamesVariable } from '@das/kernel';
import {
  isBasicVariable,
  isDebuggingVariable,
  isMachineVariable,
  isPlainWord,
  isSessionVariable,
} from '@das/local-workspaces';
import { isEnvironmentName } from '@das/sent-files';
import type { WithheldVariables } from '../pool/guards/variables.js';
import type { PlaceOptions } from '../types.js';
import { type ProcessContext, resolveIncludes } from './process-context.js';

/** Returns the values for the option `env`, and the names in its list that have no value. @throws TypeError for a text other than `all`. */
export function selectVariables(
  env: PlaceOptions['env'] = [],
  { variables }: ProcessContext,
): { readonly values: Record<string, string>; readonly missing: readonly string[] } {
  if (env === 'all') return { values: selectAll(variables), missing: [] };
  if (typeof env === 'string') throw new TypeError("env must be a list of names, an object with values, or 'all'");
  const entries = Array.isArray(env)
    ? env.map((name: string) => [name, variables[name]] as const)
    : Object.entries(env);
  return {
    values: Object.fromEntries(entries.filter((entry): entry is [string, string] => entry[1] !== undefined)),
    missing: Array.isArray(env) ? entries.filter(([, value]) => value === undefined).map(([name]) => name) : [],
  };
}

/** Nobody has named these variables as secrets. So their plain words stay readable in logs. */
function selectAll(variables: ProcessContext['variables']): Record<string, string> {
  const names = Object.keys(variables).filter(
    (name) =>
      !isMachineVariable(name) &&
      name !== unmaskedNamesVariable &&
      variableNameSchema.safeParse(name).success &&
      !containsToken(variables[name]!, [variables['DAS_TOKEN']]),
  );
  // Replicas share their workers only if this list is the same.
  const plain = names.filter((name) => isPlainWord(name, variables[name]!)).sort();
  const values = Object.fromEntries(names.map((name) => [name, variables[name]!]));
  return plain.length === 0 ? values : { ...values, [unmaskedNamesVariable]: plain.join(' ') };
}

/** Returns the variables that a worker lacks only because the option `env` omits them. It can read those of an included environment file. */
export function listWithheld(options: PlaceOptions, processContext: ProcessContext): WithheldVariables {
  const { env = [] } = options;
  const files = resolveIncludes(options, processContext).filter((path) => isEnvironmentName(basename(path)));
  const texts = files.map((path) => tryOr(() => readFileSync(path, 'utf8'), '')).join('\n');
  const inFiles = [...texts.matchAll(/^[ \t]*(?:export )?(\w+) ?[=:]/gm)].map(([, name]) => name);
  const named: readonly string[] = Array.isArray(env)
    ? env
    : Object.keys(env === 'all' ? selectAll(processContext.variables) : env);
  const decided = new Set<unknown>([...named, ...inFiles, unmaskedNamesVariable]);
  const isOwnToWorker = (name: string): boolean =>
    isMachineVariable(name) &&
    (env === 'all' || isBasicVariable(name) || isSessionVariable(name) || /^(_|(OLD)?PWD|SHLVL)$/.test(name));
  const withheld = Object.keys(processContext.variables)
    .filter((name) => !decided.has(name) && !isOwnToWorker(name))
    .sort();
  return { withheld, probed: withheld.filter((name) => isMachineVariable(name) || isDebuggingVariable(name)) };
}
