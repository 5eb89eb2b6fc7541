import {
  type JobRow,
  type JobView,
  type Report,
  type Submission,
  describeRepeated,
  describeWaiting,
  hasTrait,
} from '@das/contracts';
import { formatDuration, formatShellWords } from '@das/kernel';
import { endSentence, formatAge } from '../format.js';
import { describeCause } from './describe-node-statistics.js';

/** Maximum number of sentences below the name of a job. The report panel shows the notes that do not fit. */
const sentencesMax = 2;

/** Returns the most important sentences about a job: why it failed or waits, and what slowed it down. */
export function describeJob(
  job: JobView,
  row: JobRow,
  report: Pick<Report, 'notes'> | undefined,
  now: number,
): string[] {
  // After an error, a note on speed would read as its cause. The report panel still shows it.
  const hasError = job.failure !== undefined;
  // The report sees only idle slots, and would blame long items for a machine that has refused them.
  const refusal = job.nodeStatistics?.causes.find(
    ({ kind }) => kind === 'clash' || kind === 'access' || kind === 'refused',
  );
  const ofSpeed = refusal ? [describeCause(refusal, job.id)] : (report?.notes ?? []).map(({ text }) => text);
  const notes = hasError ? [] : ofSpeed;
  // No other part of the page shows the repeats and the notes about the submission, so they are never left out.
  return [
    ...[...describeState(job, row, now), ...notes].slice(0, sentencesMax),
    ...(job.repeated ? [endSentence(describeRepeated(job.repeated))] : []),
    ...(job.notes ?? []).map((note) => endSentence(`Note: ${note}`)),
  ];
}

/** Returns the command that a job runs for its items. Returns undefined for a script. */
export function formatCommand({ code, command }: Pick<Submission, 'code' | 'command'>): string | undefined {
  if (command?.run === 'words') return formatShellWords(command.words);
  if (command?.run === 'file') return formatShellWords([`./${code?.filename ?? 'program'}`, ...command.words]);
  return command !== undefined || hasTrait(code?.language, 'runsCommand') ? code?.text : undefined;
}

function describeState(
  { failure, wallMs, items }: JobView,
  { state, waiting, summary }: JobRow,
  now: number,
): string[] {
  if (failure !== undefined)
    return [`${endSentence(failure.message)}${failure.hint === undefined ? '' : ` ${endSentence(failure.hint)}`}`];
  // A job without items has no progress panel, so its duration is shown here.
  if (state === 'succeeded' && items.total === 0 && wallMs !== undefined) return [`It took ${formatDuration(wallMs)}.`];
  // The progress shows how many slots a running job uses.
  if (waiting !== undefined && !(state === 'running' && waiting.code === 'slots')) {
    const left = waiting.until === undefined ? 0 : waiting.until - now;
    return [`${endSentence(describeWaiting(waiting))}${left > 0 ? ` The wait ends in ${formatAge(left)}.` : ''}`];
  }
  return state === 'waiting' ? [endSentence(summary)] : [];
}
