import { limits } from '@das/contracts';
import { toCommandRun } from '../../core/command-run.js';
import { type MemoryOperation, requireJob } from './data.js';

export const appendCommandOutput: MemoryOperation<'appendCommandOutput'> = (
  { data, clock },
  { job: id, from, stdoutBytes, run },
  raw,
) => {
  const job = data.jobs.get(id);
  if (job === undefined) return { outcome: 'jobDeleted' };
  if (raw.length > 0 && !job.printed.some((row) => row.from === from))
    job.printed.push({ from, stdoutBytes, data: raw.slice() });
  if (run !== undefined && job.command?.endedAt === undefined) job.command = toCommandRun(run, clock.now());
  return { outcome: 'stored' };
};

export const readCommandOutput: MemoryOperation<'readCommandOutput'> = (context, { job: id, from, stream }) => {
  const job = requireJob(context, id);
  const getPosition = (row: { from: number; stdoutBytes: number }): number =>
    stream === undefined ? row.from : stream === 'stdout' ? row.stdoutBytes : row.from - row.stdoutBytes;
  const first = job.printed.findLastIndex((row) => getPosition(row) <= from);
  const rest = job.printed.slice(Math.max(0, first));
  let bytes = 0;
  const page = rest.filter(({ data }) => (bytes += data.length) <= limits.pageBytesMax);
  const { state, command, finishedAt } = job;
  return {
    body: {
      from: page[0]?.from ?? 0,
      stdoutBytes: page[0]?.stdoutBytes ?? 0,
      more: page.length < rest.length,
      state,
      run: command,
      ...(finishedAt !== undefined && { endedAgoMs: context.clock.now() - finishedAt }),
    },
    raw: Buffer.concat(page.map(({ data }) => data)),
  };
};
