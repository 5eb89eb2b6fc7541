import { getOpenInput, recordedBytesMax } from '@das/contracts';
import type { Commit } from '@das/execution';
import { withSpan } from '@das/platform';
import { drainEventLoop } from '@das/sandbox';
import { waitUnlessStopped } from '@das/store-client';
import type { PooledWorker } from '@das/workers';
import { withLogs } from './attempt-logs.js';
import type { AttemptScope, Runner } from './attempt-scope.js';
import { checkJobLimits, isWidened } from './job-limits.js';
import { withScript } from './load-script.js';
import type { Slot } from './parts/copy-attempt.js';
import { runWork } from './work.js';

/**
 * The order matters. The log stays open until the worker is released, because a command can print until it has ended. A copy begins
 * before the import, and returns its changes while the attempt still has the worker.
 */
const runInWorker: Runner = withLogs(withRelease(withCopy(withTracing(withScript(runWork)))));

/** Opens the environment and the input of an attempt, and runs it in a worker. Needs no worker if an earlier attempt has left the results. */
export async function runAttempt(scope: AttemptScope, slot: Slot | undefined): Promise<Commit> {
  const { context, spec, copyAttempt } = scope;
  checkJobLimits(spec, context);
  const environment = (scope.environment = await copyAttempt.start(slot));
  if (isWidened(spec, scope.assignment, context)) context.pools.stopIdle();
  const [recovered] = await withSpan('items-read', {}, () =>
    Promise.all([
      copyAttempt.measure(Promise.resolve(environment.recover?.())),
      waitUnlessStopped(scope.signal, context.code.ensure(spec)),
      scope.items.pages?.waitForFirst(),
      environment.copy === undefined && scope.journal?.open(),
    ]),
  );
  scope.throwIfStopped();
  if (recovered !== undefined) return scope.attempt.part.toRecoveredCommit(recovered);
  scope.attempt.enter('start');
  const commit = await runInWorker(scope, await acquireWorker(scope));
  await copyAttempt.awaitReturn();
  return commit;
}

/** Takes a worker from the pool of the environment. @throws the errors of `WorkerPools.acquire`. */
function acquireWorker({ context, spec, assignment, environment }: AttemptScope): Promise<PooledWorker> {
  const { job, generation, slots = 1 } = assignment;
  const { python, gpus } = spec.options;
  const keepMs = getOpenInput(spec)?.idleMs;
  const wanted = { language: spec.language, job, generation, python, gpus, keepMs, share: Math.min(1, slots) };
  return context.pools.acquire({ ...environment.binding, ...wanted });
}

/** Gives the worker to the attempt. Afterwards, the worker returns to its pool, or stops if it cannot run another part. */
function withRelease(inner: Runner): Runner {
  return async (scope, worker) => {
    const { context, spec, early, command } = scope;
    worker.items = scope.assignment;
    scope.worker = worker;
    scope.stopper.setWorker(worker);
    try {
      scope.throwIfStopped();
      const commit = await inner(scope, worker);
      await drainEventLoop();
      if (early.isRequested) await early.end(worker, spec.options.halt?.startsWith('soon') === true);
      else if (worker.loaded && command === undefined) context.pools.release(worker);
      else worker.kill();
      await command?.end();
      return commit;
    } catch (error) {
      if (early.isRequested) await worker.cancel();
      else worker.kill();
      // The commit that reports the error waits for the end of the command. Otherwise, `stop` terminates it.
      if (!scope.isStopped) await command?.end();
      throw error;
    } finally {
      scope.worker = undefined;
      // Without a reason, each part would create an exception with a stack trace.
      scope.inputReads.abort(null);
    }
  };
}

/** On a copy: connects the worker to the files of the submitter, and returns its changes afterwards. */
function withCopy(inner: Runner): Runner {
  return async (scope, worker) => {
    const { copy } = scope.environment;
    if (copy !== undefined) scope.attempt.part.output.keepRows(recordedBytesMax);
    await copy?.begin(worker);
    const commit = await inner(scope, worker);
    await scope.copyAttempt.complete(commit, worker, () => scope.attempt.readRows());
    return commit;
  };
}

function withTracing(inner: Runner): Runner {
  return (scope, worker) => withSpan('worker-run', {}, () => inner(scope, worker));
}
