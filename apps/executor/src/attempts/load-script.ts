import type { JobSpec } from '@das/contracts';
import type { Commit } from '@das/execution';
import { StoppedError, waitUnlessStopped } from '@das/store-client';
import { type EffectiveLimits, type PooledWorker, WorkerExitedError, createImportTimeoutFailure } from '@das/workers';
import type { JobEnvironment } from '../environments/environment.js';
import type { AttemptContext } from './attempt-context.js';
import type { PartRun } from './parts/part-run.js';
import { bindScript } from './worker-folders.js';
import type { WorkerStopper } from './worker-stopper.js';

/** The attempt for which a worker imports the script. */
interface Importer {
  readonly part: PartRun;
  readonly environment: JobEnvironment;
  readonly bounds: EffectiveLimits;
  readonly stopper: WorkerStopper;
  readonly signal: AbortSignal;
}

/** Imports the script in a worker. If the import fails, returns a commit that reports the failure. @throws StoppedError. */
export async function loadScript(
  context: AttemptContext,
  spec: JobSpec,
  worker: PooledWorker,
  { part, environment, bounds, stopper, signal }: Importer,
): Promise<Commit | undefined> {
  const taking = context.code.take(spec);
  // Release the code when the worker has exited. This is also necessary if the attempt is stopped before the code has arrived.
  taking.then(({ release }) => worker.gone.then(release)).catch(() => undefined);
  const code = await waitUnlessStopped(signal, taking);
  const cancel = stopper.watchImport();
  try {
    await worker.limit(bounds, environment.processLimits);
    const files = spec.input.kind === 'blocks' && spec.input.files === true ? context.code.files : undefined;
    const script = await bindScript(worker, spec, code, files);
    const failure = await worker.runtime.load({ ...script, ...environment.script, node: context.node, limits: bounds });
    worker.loaded = failure === undefined;
    return failure === undefined ? undefined : part.toImportFailureCommit(failure);
  } catch (error) {
    if (signal.aborted) throw new StoppedError();
    if (!(error instanceof WorkerExitedError)) throw error;
    const timeout = stopper.reason === 'importing' ? createImportTimeoutFailure(stopper.importMs) : undefined;
    const { memory } = await stopper.readLimitHits();
    return part.toImportCrashCommit(error.exit, timeout, { memory, ended: worker.exceeded?.limit });
  } finally {
    cancel();
  }
}
