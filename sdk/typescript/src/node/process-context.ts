import { readFileSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { describeSurroundings, toSurroundingVariables } from '@das/contracts';
import { tryOr } from '@das/kernel';
import { isBasicVariable, isSessionVariable } from '@das/local-workspaces';
import { SystemClock, readEnvironment, readTimeZone } from '@das/platform/basics';
import { isEnvironmentName } from '@das/sent-files';
import type { PlaceOptions } from '../types.js';
import type { Env } from './discovery.js';

/** The state that a job inherits from this program. A pool keeps the state of its creation, so that all its sessions are alike. */
export interface ProcessContext {
  readonly folder: string;
  readonly variables: Env;
  /** Ms since 1970. */
  readonly readAt: number;
}

export const readProcessContext = (): ProcessContext => ({
  folder: process.cwd(),
  variables: readEnvironment(),
  readAt: new SystemClock().now(),
});

/** Returns the absolute paths for the option `include`. The hints of the cluster write the home folder as `~`. */
export const resolveIncludes = ({ include = [] }: PlaceOptions, { folder, variables }: ProcessContext): string[] =>
  include.map((path) =>
    resolve(
      folder,
      path.replace(/^~(?=\/|$)/, (tilde) => variables['HOME'] ?? tilde),
    ),
  );

/** Returns the values for the option `env`, and the names in its list that have no value. */
export function selectVariables(
  env: PlaceOptions['env'] = [],
  { variables }: ProcessContext,
): { readonly values: Record<string, string>; readonly missing: readonly string[] } {
  const entries = Array.isArray(env)
    ? env.map((name: string) => [name, variables[name]] as const)
    : Object.entries(env);
  return {
    values: Object.fromEntries(entries.filter((entry): entry is [string, string] => entry[1] !== undefined)),
    missing: Array.isArray(env) ? entries.filter(([, value]) => value === undefined).map(([name]) => name) : [],
  };
}

/** Returns whether the option `env` has a name with the value undefined, which withholds that variable on purpose. */
const isRefused = (env: PlaceOptions['env'], name: string): boolean =>
  env !== undefined && !Array.isArray(env) && Object.hasOwn(env, name) && Reflect.get(env, name) === undefined;

/** Returns whether a worker lacks a variable of this program only because the option `env` omits it. */
export function isOmitted(name: string, env: PlaceOptions['env'] = []): boolean {
  const isNamed = Array.isArray(env) ? env.includes(name) : Object.hasOwn(env, name);
  return !isNamed && !isBasicVariable(name) && !isSessionVariable(name) && !/^(_|(OLD)?PWD|SHLVL)$/.test(name);
}

/** Returns the sorted names of such variables, without those that the worker can read from an included environment file. */
export function listOmitted(options: PlaceOptions, processContext: ProcessContext): string[] {
  const files = resolveIncludes(options, processContext).filter((path) => isEnvironmentName(basename(path)));
  const texts = files.map((path) => tryOr(() => readFileSync(path, 'utf8'), '')).join('\n');
  const inFiles = new Set([...texts.matchAll(/^[ \t]*(?:export )?(\w+) ?[=:]/gm)].map(([, name]) => name));
  return Object.keys(processContext.variables)
    .filter((name) => isOmitted(name, options.env) && !inFiles.has(name))
    .sort();
}

let ofRuntime: Intl.ResolvedDateTimeFormatOptions | undefined;
/** The first call loads data for some 20 ms. */
const askRuntime = () => (ofRuntime ??= new Intl.DateTimeFormat().resolvedOptions());

/** Returns the field `surroundings` of a sandbox job. */
export function readSurroundings({ env }: PlaceOptions, { variables }: ProcessContext): object {
  const zone = readTimeZone(variables);
  // Node.js goes by the name of the zone's file, also if a container has replaced its content.
  const isUtc = variables['TZ'] === undefined && zone !== 'UTC' && askRuntime().timeZone === 'UTC';
  const own = process.platform === 'win32' ? toSurroundingVariables(askRuntime()) : { TZ: isUtc ? 'UTC' : zone };
  const all = Object.entries({ ...variables, ...own });
  return describeSurroundings(Object.fromEntries(all.filter(([name]) => !isRefused(env, name))));
}
