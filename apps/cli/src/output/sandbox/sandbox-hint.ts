import { type Failure, type JobView, getMode } from '@das/contracts';

const hint =
  'the job ran in a sandbox, which has only what you send: add --include FILE for a missing file, --env NAME for a variable, or --network';

/** Failures of the user's code. Only these can be caused by something that the sandbox lacks. */
const codes: ReadonlySet<string> = new Set(['ITEM_RAISED', 'SCRIPT_IMPORT', 'COMMAND_FAILED', 'COMMAND_NOT_RUN']);

/** Returns the failure of a job. If the code of a sandbox job has failed, adds what such a job lacks. */
export function withSandboxHint(job: JobView): Failure | undefined {
  const { failure } = job;
  if (failure === undefined || getMode(job) === 'inPlace') return failure;
  // If several items have failed, the hint of the cluster begins with their number, and may name no remedy.
  const hasRemedy = failure.hint !== undefined && job.items.failed <= 1;
  if (hasRemedy || !codes.has(failure.code)) return failure;
  return { ...failure, hint: [failure.hint, hint].filter(Boolean).join('; ') };
}
