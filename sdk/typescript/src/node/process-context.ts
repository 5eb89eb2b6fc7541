import { existsSync } from 'node:fs';
import { dirname, isAbsolute, resolve } from 'node:path';
import { readEnvironment } from '@das/platform/basics';
import type { PlaceOptions } from '../types.js';
import type { Env } from './discovery.js';

/** The state that a job inherits from this program. A pool keeps the state of its creation, so that all its sessions are alike. */
export interface ProcessContext {
  readonly folder: string;
  readonly variables: Env;
}

export const readProcessContext = (): ProcessContext => ({ folder: process.cwd(), variables: readEnvironment() });

/** Node.js has resolved the paths of `--env-file` against the first working directory. */
const firstFolder = process.cwd();

/** Returns the folder of the main script, and the files that `node --env-file` has loaded. */
export function readProgramSources(): { readonly folder: string | undefined; readonly environmentFiles: string[] } {
  const script = process.argv[1] ?? '';
  const flags = [...process.execArgv.join('\0').matchAll(/(?:^|\0)--env[-_]file([-_]if[-_]exists)?[=\0]([^\0]+)/g)];
  const loaded = flags.filter(
    ([, ifExists, path = '']) => ifExists === undefined || existsSync(resolve(firstFolder, path)),
  );
  return {
    folder: isAbsolute(script) ? dirname(script) : undefined,
    environmentFiles: loaded.map(([, , path = '']) => resolve(firstFolder, path)),
  };
}

/** Returns the absolute paths for the option `include`. The hints of the cluster write the home folder as `~`. */
export const resolveIncludes = ({ include = [] }: PlaceOptions, { folder, variables }: ProcessContext): string[] =>
  include.map((path) =>
    resolve(
      folder,
      path.replace(/^~(?=\/|$)/, (tilde) => variables['HOME'] ?? tilde),
    ),
  );

/** Returns the values for the option `env`, and the names in it that have no value. */
export function selectVariables(
  env: PlaceOptions['env'] = [],
  { variables }: ProcessContext,
): { readonly values: Record<string, string>; readonly missing: readonly string[] } {
  const entries = Array.isArray(env)
    ? env.map((name: string) => [name, variables[name]] as const)
    : Object.entries(env);
  return {
    values: Object.fromEntries(entries.filter((entry): entry is [string, string] => entry[1] !== undefined)),
    missing: entries.filter(([, value]) => value === undefined).map(([name]) => name),
  };
}
