import { existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import type { JobView } from '@das/contracts';

/**
 * Replaces the hint for a missing Python module if the module is next to the script. A node cannot know this, so its hint assumes a
 * package.
 */
export function withModuleHint(job: JobView, script: string | undefined, cwd: string): JobView {
  const { failure } = job;
  const module = /ModuleNotFoundError: No module named '(\w+)'/.exec(failure?.message ?? '')?.[1];
  if (failure === undefined || module === undefined || script?.endsWith('.py') !== true) return job;
  const path = [`${module}.py`, module].find((name) => existsSync(resolve(cwd, dirname(script), name)));
  if (path === undefined) return job;
  return { ...job, failure: { ...failure, hint: `${path} was not sent with the script: add --include ${path}` } };
}
