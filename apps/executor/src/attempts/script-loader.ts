import { chown, mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { type JobSpec, isSandboxed } from '@das/contracts';
import type { Commit } from '@das/executor-core';
import type { Clock, NodeId } from '@das/kernel';
import { CLOCK, NODE_ID } from '@das/platform';
import { throwIfStopped, waitUnlessStopped } from '@das/store-client';
import {
  type PooledWorker,
  type ScriptJob,
  WorkerExitedError,
  createAbortFailure,
  createImportFailure,
  createImportTimeoutFailure,
} from '@das/workers';
import { Inject, Injectable } from '@nestjs/common';
import { type LoadedCode, JobCode } from '../code/job-code.js';
import { outputFolder } from '../files/collect-files.js';
import { FolderWatch } from '../files/folder-watch.js';
import { InputFiles } from '../files/input-files.js';
import { createCommit, failJob } from './parts/commit-request.js';
import { toImportOutcome } from './parts/crash-outcomes.js';
import type { PartContext, RunState } from './parts/part-context.js';
import { toScriptContext } from './parts/work.js';

/** The import of a script has failed. */
export interface FailedImport {
  /** Returns the commit for a part that has needed the worker. */
  readonly toCommit: (context: PartContext) => Commit;
}

type ImportRun = Pick<RunState, 'bounds' | 'stopper' | 'setup'>;
type ImportTask = Pick<PartContext, 'spec' | 'assignment' | 'signal'> & { readonly run: ImportRun };

/** Prepares a worker for its first part: applies the limits of the job, and imports the script. */
@Injectable()
export class ScriptLoader {
  constructor(
    @Inject(NODE_ID) private readonly node: NodeId,
    @Inject(CLOCK) private readonly clock: Clock,
    private readonly code: JobCode,
    private readonly inputFiles: InputFiles,
  ) {}

  /** Brings the code of a job into the cache of this node. @throws the errors of {@link JobCode.ensure}. */
  fetch(spec: JobSpec): Promise<void> {
    return this.code.ensure(spec);
  }

  /** If the import fails, returns a commit that reports the failure. @throws StoppedError. */
  async load(worker: PooledWorker, context: PartContext): Promise<Commit | undefined> {
    return (await this.tryLoad(worker, context))?.toCommit(context);
  }

  /** Like {@link load}, for a worker that several parts can need. */
  async tryLoad(
    worker: PooledWorker,
    { spec, assignment, signal, run }: ImportTask,
  ): Promise<FailedImport | undefined> {
    const { bounds, stopper } = run;
    void worker.gone.then(new FolderWatch(worker, bounds, this.clock).start());
    const taking = this.code.take(spec, worker.process.addLayer !== undefined);
    // Release the code when the worker has exited. This is also necessary if the attempt is stopped before the code has arrived.
    taking.then(({ release }) => worker.gone.then(release)).catch(() => undefined);
    const code = await waitUnlessStopped(signal, taking);
    const cancel = stopper.watchImport();
    try {
      const failure = await this.#import(worker, spec, code, run);
      worker.loaded = failure === undefined;
      const masked = failure && run.setup.mask.hideInFailure(createImportFailure(failure));
      return masked && { toCommit: (context) => failJob(context, masked) };
    } catch (error) {
      throwIfStopped(signal);
      if (!(error instanceof WorkerExitedError)) throw error;
      const timeout = stopper.reason === 'importing' ? createImportTimeoutFailure(stopper.importMs) : undefined;
      const abort = stopper.reason === 'aborted' ? createAbortFailure(assignment.from) : undefined;
      const { memory } = await stopper.readLimitHits();
      const limit = { memory, ended: worker.exceeded?.limit };
      return {
        toCommit: (context) => createCommit(context, toImportOutcome(context, error.exit, timeout ?? abort, limit)),
      };
    } finally {
      cancel();
    }
  }

  async #import(worker: PooledWorker, spec: JobSpec, code: LoadedCode, { bounds, setup }: ImportRun) {
    await worker.limit(bounds, setup.processLimits, setup.scheduling);
    const files = spec.input.kind === 'blocks' && spec.input.files === true ? this.inputFiles : undefined;
    const script = await bindScript(worker, spec, code, files);
    const ownEnvironment = (await setup.hooks?.locateEnvironment?.(worker)) ?? setup.script.ownEnvironment;
    return worker.runtime.load({ ...script, ...setup.script, ownEnvironment, node: this.node, limits: bounds });
  }
}

const filesHint =
  'nobody waits for this job, and a file in its working directory would be lost. To keep files, use the option outputFiles ' +
  '(--output-dir, or output_files=True in Python), or a folder of the option write. Write temporary files to TMPDIR';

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
  if (code.layer !== undefined) await worker.process.addLayer?.(code.layer);
  worker.codeFolder = folders.folder;
  return {
    job,
    context: toScriptContext(spec.options),
    language,
    filename,
    text: code.text,
    params,
    exactParams,
    command,
    fields: spec.fields,
    strictJson: spec.options.strictJson,
    ...(spec.isUnattended === true && spec.options.outputFiles !== true && isSandboxed(spec) && { filesHint }),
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
