/**
 * Other machines get the environment variables of a workspace job, but not a `.env` file with a password. dotenv and Nest's `ConfigModule`
 * copy such a file into `process.env`, so its variables need the same protection as the file.
 */
import { readFileSync, readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseEnv } from 'node:util';
import { tryOr } from '@das/kernel';
import { isCredentialFile, listAncestors } from '@das/remote-execution';
import type { ProcessContext } from './process-context.js';

/** Returns the names of the variables that this program has from private `.env` files. `included` files are not private. */
export function listPrivateVariables({ folder, variables }: ProcessContext, included: readonly string[]): string[] {
  const files = listEnvFiles(folder).filter((file) => !included.includes(file));
  const entries = files.flatMap((file) =>
    tryOr(() => (isCredentialFile(file) ? Object.entries(parseEnv(readFileSync(file, 'utf8'))) : []), []),
  );
  // A library can have expanded the variables in a value.
  const loaded = entries.filter(
    ([name, value = '']) => variables[name] === value || (name in variables && value.includes('$')),
  );
  return [...new Set(loaded.map(([name]) => name))];
}

/** Returns the files in the folder, the `.env` of each folder above it, as in a monorepo, and the files of Node.js's `--env-file`. */
function listEnvFiles(folder: string): string[] {
  const own = tryOr(() => readdirSync(folder), []).filter((name) => /^\.env(\.|$)|\.env$/.test(name));
  const above = listAncestors(folder).map((ancestor) => join(ancestor, '.env'));
  const flags = [...process.execArgv.join('\0').matchAll(/--env-file(?:-if-exists)?[=\0]([^\0]+)/g)];
  return [...own, ...above, ...flags.map(([, path = '']) => path)].map((path) => resolve(folder, path));
}
