import { existsSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { ClusterClient } from '@das/api-client';
import type { JobView } from '@das/contracts';
import { formatShellWords, parseTime } from '@das/kernel';
import type { Context } from '../context.js';
import { findPathRisk, isOwn, readSubmission } from '../input/origin.js';
import type { Downloads } from '../plan/output.js';

/* `das results` completes the downloads that `das run` has left, after `--detach` or a hangup. */

const listFlags = ({ output, outputDir, withItems, rawCells, overwrite }: Downloads): string[] => [
  ...(output === undefined ? [] : ['--output', output]),
  ...(outputDir === undefined ? [] : ['--output-dir', outputDir]),
  ...(withItems === true ? ['--with-items'] : []),
  ...(rawCells === true ? ['--raw-cells'] : []),
  ...(overwrite === true ? ['--overwrite'] : []),
];

/** Returns the command that waits for a job and downloads its output, on any machine. */
export const formatResumeCommand = (job: string, downloads: Downloads): string =>
  formatShellWords(['das', 'results', job, ...listFlags(downloads)]);

/** Returns the command that continues a cancelled job. */
export const formatRetryCommand = (job: string, downloads: Downloads): string =>
  formatShellWords(['das', 'retry', job, ...listFlags({ ...downloads, withItems: false })]);

/** Returns the downloads that this user has requested for an ended job on this machine, and that have not happened yet. */
export async function findPendingDownloads(context: Context, client: ClusterClient, job: JobView): Promise<Downloads> {
  const { origin } = await readSubmission(client, job);
  if (!isOwn(origin) || (origin.output ?? origin.outputDir) === undefined) return {};
  const pending: { output?: string; outputDir?: string } = {};
  const form = { withItems: origin.withItems === true, ...(origin.rawCells && { rawCells: true }) };
  // A file would be replaced, so any change since the submission protects it. The files in a folder are never replaced.
  for (const [key, since] of [
    ['output', job.createdAt],
    ['outputDir', job.finishedAt ?? job.createdAt],
  ] as const) {
    const path = origin[key];
    if (path === undefined || !(await isUnwritten(path.replaceAll('{#}', '1'), since))) continue;
    if (key === 'output' && !existsSync(dirname(path))) continue;
    const risk = await findPathRisk(path, context.io.cwd);
    if (risk === undefined) pending[key] = path;
    else
      context.note(`${path} is ${risk}; to write there, run: ${formatResumeCommand(job.id, { [key]: path, ...form })}`);
  }
  return { ...pending, ...form };
}

/** Returns whether a path is unchanged since `time`. Devices and pipes belonged to the earlier command. */
async function isUnwritten(path: string, time: string): Promise<boolean> {
  if (/^\/(dev\/(fd\/|std)|proc\/)/.test(path)) return false;
  const found = await stat(path).catch(() => undefined);
  return found === undefined || ((found.isFile() || found.isDirectory()) && found.ctimeMs < parseTime(time));
}
