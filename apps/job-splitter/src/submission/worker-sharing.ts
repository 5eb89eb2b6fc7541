/* Decides which jobs may use the same workers (ADR 7). */
import { createHash } from 'node:crypto';
import { type JobSpec, type MaybeExtended, createFieldFault, isSandboxed, listOptionsWithout } from '@das/contracts';

/**
 * The fields that no worker gets at its start. All others are part of the key, so a field that is added later separates workers until
 * it is listed here.
 */
const fieldsOutsideKey: readonly (keyof JobSpec)[] = [
  ...(['job', 'name', 'contact', 'traceparent', 'notes', 'annotations', 'feederToken', 'workerKey'] as const),
  ...(['input', 'functions', 'retry', 'inDoubt', 'paused', 'cancelling', 'revision'] as const),
  // The ciphertext differs for each job. A keyed hash of the values takes its place.
  'sealedEnv',
];

const optionsOutsideKey = listOptionsWithout('changesWorker');

/**
 * Returns the worker key of a job, or undefined if the job does not share workers. `envDigest` is the keyed hash of the values of its
 * environment variables.
 */
export function deriveWorkerKey({ options, ...fields }: JobSpec, envDigest: string | undefined): string | undefined {
  if (options.shareWorkers !== true) return undefined;
  const start = [listEntries(fields, fieldsOutsideKey), listEntries(options, optionsOutsideKey), envDigest];
  return createHash('sha256').update(JSON.stringify(start)).digest('hex');
}

/** Only the outer names are sorted. A script can see the order of the names in its parameters. */
function listEntries(values: object, omitted: readonly string[]): [string, unknown][] {
  const entries = Object.entries(values).filter(([name, value]) => value !== undefined && !omitted.includes(name));
  return entries.sort(([one], [other]) => (one < other ? -1 : 1));
}

type SharingJob = Pick<JobSpec, 'input' | 'options'> & MaybeExtended;

/** @throws Fault REQUEST_INVALID if the job asks for shared workers, but needs its own. */
export function checkSharing(job: SharingJob): void {
  const { input, options } = job;
  const refuse = (reason: string, hint = 'submit the job without this option'): never => {
    throw createFieldFault('shareWorkers', reason, { hint });
  };
  if (options.shareWorkers !== true) return;
  if (!isSandboxed(job))
    refuse(
      'only jobs in a sandbox can share workers, because other workers have the environment of one submitter',
      'run the job in a sandbox, or submit it without this option',
    );
  if (input.kind === 'blocks' && input.files === true)
    refuse('a job whose items are files cannot share workers, because a later job would see these files');
  if (options.outputFiles === true)
    refuse('a job that keeps its files cannot share workers, because it could get the files of an earlier job');
}
