import { chown, mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { JobSpec } from '@das/contracts';
import type { PooledWorker, ScriptJob } from '@das/workers';
import type { LoadedCode } from '../code/job-code.js';
import { outputFolder } from '../files/collect-files.js';
import type { InputFiles } from '../files/input-files.js';

/**
 * Returns the script of a job, with the paths that its folders have inside the sandbox of the worker. `files` is undefined if the items of
 * the job are not files.
 * @throws NotStartedError.
 */
export async function bindScript(
  worker: PooledWorker,
  spec: JobSpec,
  code: LoadedCode,
  files: InputFiles | undefined,
): Promise<Omit<ScriptJob, 'node' | 'limits'>> {
  const { job, language, filename, params, exactParams, command } = spec;
  const folders = await bindFolders(worker, code);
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

/** Returns the paths of the code directories inside the sandbox. @throws NotStartedError. */
async function bindFolders(
  { process }: PooledWorker,
  { folder, packages }: Pick<LoadedCode, 'folder' | 'packages'>,
): Promise<Pick<LoadedCode, 'folder' | 'packages'>> {
  return {
    ...(folder !== undefined && { folder: await process.bind(folder, 'code') }),
    ...(packages !== undefined && { packages: await process.bind(packages, 'packages') }),
  };
}

/** Creates the folder for the files that the script writes. Returns its path inside the sandbox. @throws NotStartedError. */
async function bindOutput({ process, place: { folder, account } }: PooledWorker): Promise<string> {
  const output = join(folder, outputFolder);
  await mkdir(output, { mode: 0o700 });
  if (account !== undefined) await chown(output, account.uid, account.gid);
  return process.bind(output, 'output');
}
