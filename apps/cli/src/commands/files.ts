import { NoClusterError } from '@das/api-client';
import { type JobView, type OutputFile, api, getMode, isJobEnded } from '@das/contracts';
import { formatShellWords, formatCount } from '@das/kernel';
import type { Context, GlobalOptions } from '../context.js';
import { formatTable } from '../core/format.js';
import { downloadFiles, listFiles } from '../download/download-files.js';
import { formatOrigin } from '../download/download-plan.js';
import { ExitError, exitCodes } from '../errors.js';
import { checkOutputFolder } from '../output/destination/output-folder.js';
import type { Downloads } from '../plan/output.js';
import { OutputError } from '../process-io.js';

/** `das files ID`: lists the files that the script of a job wrote, or downloads them. */
export async function fetchFiles(context: Context<GlobalOptions & Downloads>, id: string): Promise<void> {
  const { options, io } = context;
  await checkOutputFolder(options, io);
  const client = await context.createClient();
  const job = await client.call(api.getJob, { job: id });
  if (!isJobEnded(job.state))
    context.note(`job ${job.id} is ${job.state}, so files may be missing; repeat this command after its end`);
  if (options.outputDir !== undefined) return saveFiles(context, job, options.outputDir, options.overwrite);
  const files = listFiles(client, job.id);
  const printEach = async (): Promise<void> => {
    for await (const file of files) await context.print(file, file.path);
  };
  await context.printEither({ text: () => printTable(context, job, files), json: printEach });
}

async function printTable(context: Context, job: JobView, files: AsyncIterable<OutputFile>): Promise<void> {
  const found = await Array.fromAsync(files);
  if (getMode(job) === 'workspace')
    return context.note(`job ${job.id} is a workspace job, so its files are where its items have written them`);
  const advice = job.outputFiles === true ? '' : '; submit it with --output-dir to keep them';
  if (found.length === 0) return context.note(`job ${job.id} has no files${advice}`);
  const rows = found.map((file) => [formatOrigin(file), file.path, file.bytes]);
  await context.print(found, formatTable(['item', 'path', 'bytes'], rows));
}

/** Downloads the files of a job. Without a folder, tells the user if the job keeps files. */
export async function deliverFiles(context: Context, job: JobView, { outputDir, overwrite }: Downloads): Promise<void> {
  if (outputDir !== undefined) return saveFiles(context, job, outputDir, overwrite);
  if (job.outputFiles === true)
    context.note(`download the files of the job, if it wrote any: das files ${job.id} --output-dir DIR`);
}

/** Downloads the files of a job and reports their number. @throws ExitError if a file was refused. */
export async function saveFiles(context: Context, view: JobView, folder: string, overwrite = false): Promise<void> {
  const job = view.id;
  const { cwd, onInterrupt } = context.io;
  const client = await context.createClient();
  const stop = new AbortController();
  const next = formatShellWords(['das', 'files', job, '--output-dir', folder]);
  const continues = `\`${next}\` continues with the incomplete files (.das-*.part)`;
  // The first interrupt stops the download and removes this listener. So the next interrupt terminates the process.
  const removeListener = onInterrupt(() => {
    removeListener();
    context.say(`stopped the download; ${continues}`);
    stop.abort(new ExitError(exitCodes.cancelled));
  });
  const { refused, ...saved } = await downloadFiles({
    client,
    job,
    folder,
    cwd,
    overwrite,
    reportError: context.reportError,
    signal: stop.signal,
  })
    .catch((thrown: unknown) => {
      if (thrown instanceof NoClusterError) throw new NoClusterError(thrown.message, { hint: continues });
      if (!(thrown instanceof OutputError)) throw thrown;
      throw new OutputError(thrown.message, { hint: `the cluster keeps the files; use \`${next}\`` });
    })
    .finally(removeListener);
  const text = `${formatCount(saved.files, 'file')} in ${folder} (${formatCount(saved.bytes, 'byte')})`;
  context.report({ event: 'files', folder, ...saved }, text);
  if (refused === 0) return;
  const problem = `${formatCount(refused, 'file')} of the job ${refused === 1 ? 'was' : 'were'} refused`;
  const hint = `let the script pack them into an archive, or get all files from GET /v1/jobs/${job}/files.tar`;
  context.reportError(new OutputError(problem, { hint }));
  throw new ExitError(exitCodes.failed);
}
