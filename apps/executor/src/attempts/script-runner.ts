import { chown, mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Commit } from '@das/executor-core';
import { waitUnlessStopped } from '@das/store-client';
import {
  type PooledWorker,
  type ScriptJob,
  WorkerExitedError,
  createAbortFailure,
  createImportTimeoutFailure,
  type EffectiveLimits,
} from '@das/workers';
import type { JobSpec } from '@das/contracts';
import { FolderWatch } from '../files/folder-watch.js';
import type { LoadedCode } from '../code/job-code.js';
import { outputFolder } from '../files/collect-files.js';
import type { InputFiles } from '../files/input-files.js';
import { throwIfStopped, type RunRequest, type Runner } from './runner.js';
import type { WorkerStopper } from './worker-stopper.js';
import type { AttemptContext } from './attempt-context.js';
import type { PartCommits } from './parts/part-commits.js';

interface ScriptContext extends Pick<AttemptContext, 'node' | 'clock' | 'code' | 'inputFiles'> {
  readonly spec: JobSpec;
  readonly bounds: EffectiveLimits;
  readonly stopper: WorkerStopper;
  readonly part: Pick<PartCommits, 'toImportFailureCommit' | 'toImportCrashCommit'>;
}

/** Before the first part of a worker: applies the limits of the job, and imports the script. */
export class ScriptRunner implements Runner {
  constructor(
    private readonly inner: Runner,
    private readonly context: ScriptContext,
  ) {}

  async run(request: RunRequest): Promise<Commit> {
    const { clock, bounds } = this.context;
    const { worker } = request;
    request.onBegun();
    if (worker.loaded) return this.inner.run(request);
    void worker.gone.then(new FolderWatch(worker, bounds, clock).start());
    return (await loadScript(this.context, request)) ?? this.inner.run(request);
  }
}

/** If the import fails, returns a commit that reports the failure. @throws StoppedError. */
async function loadScript(context: ScriptContext, request: RunRequest): Promise<Commit | undefined> {
  const { worker, environment, signal } = request;
  const { spec, bounds, stopper, part } = context;
  const taking = context.code.take(spec);
  // Release the code when the worker has exited. This is also necessary if the attempt is stopped before the code has arrived.
  taking.then(({ release }) => worker.gone.then(release)).catch(() => undefined);
  const code = await waitUnlessStopped(signal, taking);
  const cancel = stopper.watchImport();
  try {
    await worker.limit(bounds, environment.processLimits, environment.scheduling);
    const files = spec.input.kind === 'blocks' && spec.input.files === true ? context.inputFiles : undefined;
    const script = await bindScript(worker, spec, code, files);
    const located = await environment.locateWorkspace?.(worker.place.folder, worker.gone);
    const failure = await worker.runtime.load({
      ...script,
      ...environment.script,
      workspace: located ?? environment.script.workspace,
      node: context.node,
      limits: bounds,
    });
    worker.loaded = failure === undefined;
    return failure === undefined ? undefined : part.toImportFailureCommit(failure);
  } catch (error) {
    throwIfStopped(signal);
    if (!(error instanceof WorkerExitedError)) throw error;
    const timeout = stopper.reason === 'importing' ? createImportTimeoutFailure(stopper.importMs) : undefined;
    const abort = stopper.reason === 'aborted' ? createAbortFailure(stopper.item ?? 0) : undefined;
    const { memory } = await stopper.readLimitHits();
    return part.toImportCrashCommit(error.exit, timeout ?? abort, { memory, ended: worker.exceeded?.limit });
  } finally {
    cancel();
  }
}

/**
 * Returns the script of a job, with the paths that its folders have inside the sandbox of the worker. `files` is undefined if the items of
 * the job are not files.
 * @throws NotStartedError.
 */
async function bindScript(
  worker: PooledWorker,
  spec: JobSpec,
  code: LoadedCode,
  files: InputFiles | undefined,
): Promise<Omit<ScriptJob, 'node' | 'limits'>> {
  const { job, language, filename, params, exactParams, command } = spec;
  const folders = {
    ...(code.folder !== undefined && { folder: await worker.process.bind(code.folder, 'code') }),
    ...(code.packages !== undefined && { packages: await worker.process.bind(code.packages, 'packages') }),
  };
  worker.codeFolder = folders.folder;
  return {
    job,
    language,
    filename,
    text: code.text,
    params,
    exactParams,
    command,
    fields: spec.fields,
    strictJson: spec.options.strictJson,
    ...(spec.options.outputFiles === true && { output: await bindOutput(worker) }),
    ...folders,
    ...(files !== undefined && { files: await files.open(worker) }),
  };
}

/** Creates the folder for the files that the script writes. Returns its path inside the sandbox. @throws NotStartedError. */
async function bindOutput({ process, place: { folder, account } }: PooledWorker): Promise<string> {
  const output = join(folder, outputFolder);
  await mkdir(output, { mode: 0o700 });
  if (account !== undefined) await chown(output, account.uid, account.gid);
  return process.bind(output, 'output');
}
