import type { Submission } from '@das/contracts';
import { type Caller, permitPriority, requireScope } from '../shared/caller.js';
import type { OwnersService } from '../shared/owners.service.js';
import { listNeededScopes } from './submission-scopes.js';

/**
 * Checks that the caller may use the options of a submission and the jobs that it names. Replaces `last` by the caller's newest job.
 * @throws Fault SCOPE_MISSING; JOB_NOT_FOUND.
 */
export async function permitSubmission<S extends Submission>(
  given: S,
  caller: Caller,
  owners: OwnersService,
): Promise<S> {
  const { input, env = {}, reuse } = given;
  for (const { scope, what } of listNeededScopes(given)) requireScope(caller, scope, what);
  permitPriority(caller, given.priority);
  const envFrom = given.envFrom && (await owners.resolve(caller, given.envFrom));
  if (envFrom !== undefined && Object.values(env).includes(null))
    await owners.requireOwner(caller, envFrom, "using the values of --env from another user's job");
  // With `resume`, only the caller's own jobs are searched, and a missing job is no error.
  if (reuse !== undefined && given.resume !== true) await owners.resolve(caller, reuse);
  return {
    ...given,
    ...(envFrom !== undefined && { envFrom }),
    ...(input && 'job' in input && { input: { ...input, job: await owners.resolve(caller, input.job) } }),
  };
}
