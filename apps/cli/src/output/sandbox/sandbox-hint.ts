import { type Failure, type JobView, detectLanguage, getMode } from '@das/contracts';

const hint =
  'a sandbox job has only what you send (--include, --read, --env, --network, --set venv); --no-sandbox runs it in your own environment';

/** Failures of the user's code. Only these can be caused by something that the sandbox lacks. */
const codes: ReadonlySet<string> = new Set(['ITEM_RAISED', 'SCRIPT_IMPORT', 'COMMAND_FAILED', 'COMMAND_NOT_RUN']);

/** Returns the failure of a job. If the code of a sandbox job has failed without a hint, adds what such a job lacks. */
export function withSandboxHint(job: JobView): Failure | undefined {
  const { failure, code } = job;
  // A WebAssembly module has no files and no network in any mode.
  if (failure === undefined || getMode(job) === 'inPlace' || detectLanguage(code?.entry ?? '') === 'wasm')
    return failure;
  return failure.hint === undefined && codes.has(failure.code) ? { ...failure, hint } : failure;
}
