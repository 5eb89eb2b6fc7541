import { existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import type { Failure, JobView } from '@das/contracts';
import type { ProcessIo } from '../process-io.js';

/* A node knows neither the user's files nor the user's shell. These functions add that knowledge. */

interface SentCode {
  readonly script?: string | undefined;
  readonly command?: string | true | undefined;
}

/** Replaces the hint of a failed job if the local files contradict it. */
export function withLocalHint(job: JobView, code: SentCode, cwd: string): JobView {
  const { failure } = job;
  if (failure === undefined) return job;
  const hint = findModuleHint(failure, code, cwd) ?? findMissingFileHint(failure, code, cwd);
  return hint === undefined ? job : { ...job, failure: { ...failure, hint } };
}

/** The node assumes that a missing Python module is a package, but it can be next to the script. */
function findModuleHint({ message }: Failure, { script }: SentCode, cwd: string): string | undefined {
  const module = /ModuleNotFoundError: No module named '(\w+)'/.exec(message)?.[1];
  if (module === undefined || script?.endsWith('.py') !== true) return undefined;
  const path = [`${module}.py`, module].find((name) => existsSync(resolve(cwd, dirname(script), name)));
  return path && `${path} was not sent with the script: add --include ${path}`;
}

/** `--include` cannot send a file that does not exist. */
function findMissingFileHint({ hint = '' }: Failure, { script, command }: SentCode, cwd: string): string | undefined {
  const [, plain, quoted] = /sent with it: --include (?:([^\s']+)|'([^']+)')$/.exec(hint) ?? [];
  const path = plain ?? quoted;
  if (path === undefined || (script ?? command) === undefined) return undefined;
  const folders = script === undefined ? [cwd] : [resolve(cwd, dirname(script)), resolve(cwd, script)];
  if (folders.some((folder) => existsSync(resolve(folder, path)))) return undefined;
  return `${path} does not exist in ${folders[0]} either: correct the path, or, if the job writes there, let it create the folder first`;
}

/** Variables that a worker or its shell sets, or that describe only the user's session. */
const ownVariable =
  /^(DAS_\w+|\w+_THREADS|GOMAXPROCS|LOKY_MAX_CPU_COUNT|CUDA_VISIBLE_DEVICES|TRACEPARENT|PATH|HOME|LANG|TMPDIR|(OLD)?PWD|SHELL|SHLVL|HOSTNAME|_)$/;

/** Returns a note if a command reads variables of the user's shell that the job does not get. A shell treats them as empty. */
export function listVariableNotes(text: string, passed: object, env: ProcessIo['env']): string[] {
  const used = new Set([...text.matchAll(/(?<!\\)\$\{?([A-Za-z_]\w*)/g)].map(([, name = '']) => name));
  const isAssigned = (name: string): boolean => new RegExp(`\\b(${name}=|(for|read) ${name}\\b)`).test(text);
  const names = [...used].filter(
    (name) => Object.hasOwn(env, name) && !Object.hasOwn(passed, name) && !ownVariable.test(name) && !isAssigned(name),
  );
  const options = names.map((name) => `--env ${name}`).join(' ');
  return names.length === 0
    ? []
    : [
        `the command uses $${names.join(', $')}, but jobs do not get the variables of your shell; unless the nodes set them, add ${options}`,
      ];
}
