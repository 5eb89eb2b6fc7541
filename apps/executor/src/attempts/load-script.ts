import type { Commit } from '@das/execution';
import { StoppedError, waitUnlessStopped } from '@das/store-client';
import { type PooledWorker, WorkerExitedError, createImportTimeoutFailure } from '@das/workers';
import { FolderWatch } from '../files/folder-watch.js';
import type { AttemptScope, Runner } from './attempt-scope.js';
import { bindScript } from './worker-folders.js';

/** Before the first part of a worker: applies the limits of the job, and imports the script. */
export function withScript(inner: Runner): Runner {
  return async (scope, worker) => {
    const { clock } = scope.context;
    scope.progress.start(clock.monotonic());
    if (worker.loaded) return inner(scope, worker);
    void worker.gone.then(new FolderWatch(worker, scope.bounds, clock).start());
    return (await loadScript(scope, worker)) ?? inner(scope, worker);
  };
}

/** If the import fails, returns a commit that reports the failure. @throws StoppedError. */
async function loadScript(scope: AttemptScope, worker: PooledWorker): Promise<Commit | undefined> {
  const { context, spec, environment, bounds, stopper } = scope;
  const { part } = scope.attempt;
  const { signal } = scope.stop;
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
