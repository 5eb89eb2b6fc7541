import { type Caller, type Owners, requireScope } from '@das/api';
import { type Submission, hasScope } from '@das/contracts';

/** Every sandbox shows the system folders. */
const systemFolder = /^\/usr\//;

/**
 * Checks that the caller may use the options of a submission and the jobs that it names. Replaces `last` by the caller's newest job.
 * Removes a preferred environment that the caller may not use.
 * @throws Fault SCOPE_MISSING; JOB_NOT_FOUND.
 */
export async function permitSubmission<S extends Submission>(given: S, caller: Caller, owners: Owners): Promise<S> {
  const { network, venv, preferredVenv, command, input, envFrom, reuse } = given;
  if (network === true) requireScope(caller, 'network', 'a job with network access');
  if (command?.once === true) requireScope(caller, 'operate', 'a command on a node');
  if (given.read ?? given.write ?? given.sharedOutput)
    requireScope(caller, 'folders', 'a job with folders of the nodes');
  if (venv !== undefined && !systemFolder.test(venv))
    requireScope(caller, 'folders', 'a virtual environment outside of /usr');
  if (reuse !== undefined && reuse !== 'last') await owners.resolve(caller, reuse);
  const mayPrefer = systemFolder.test(preferredVenv ?? '') || hasScope(caller.scopes, 'folders');
  return {
    ...given,
    ...(preferredVenv !== undefined && !mayPrefer && { preferredVenv: undefined }),
    ...(envFrom !== undefined && { envFrom: await owners.resolve(caller, envFrom) }),
    ...(input && 'job' in input && { input: { ...input, job: await owners.resolve(caller, input.job) } }),
  };
}
