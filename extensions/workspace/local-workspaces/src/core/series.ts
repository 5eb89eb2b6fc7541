/* Decides which jobs form a series, and which of them the cluster must compare with a new one (ADR 26). */
import type { Variables } from '@das/contracts';
import { findExpanded, listNamedVariables } from './named-variables.js';
import { type LocalJobRecord, type LogStamp, type SeriesPosition, toSortedJson } from './manifest.js';

/** A program runs from its own file, so a correction keeps its series. The options that cut and group the items do not count either. */
function describeCommand({ folder, codeFolder, code }: LocalJobRecord): unknown[] {
  const { run, words = [] } = code.command ?? {};
  const program = run === 'file' ? [codeFolder, code.filename] : run === 'words' ? [] : [code.language, code.digest];
  return [folder, program, words];
}

/** Returns a text that is equal for the jobs with the same folder and command, whatever their parameters are. */
export const describeText = (job: LocalJobRecord): string => JSON.stringify(describeCommand(job));

/** Returns a text that is equal for the jobs of one series. It contains secrets, so only its digest is stored. `log` is the path of a job log. */
export function describeSeries(job: LocalJobRecord & { readonly variables: Variables }, log?: string): string {
  const { folder, params, grants, variables } = job;
  if (log !== undefined) return JSON.stringify([folder, log]);
  // Further names would separate a job from the series that an older version has stored.
  const names = [...listNamedVariables(job, findExpanded), ...grants.variables];
  const named = Object.entries(variables).filter(([name]) => names.includes(name));
  return toSortedJson([...describeCommand(job), params, Object.fromEntries(named)]);
}

/** Returns the places of a job in all series that list it. */
export const listPlaces = ({ series }: Pick<LocalJobRecord, 'series'>): Pick<SeriesPosition, 'key' | 'number'>[] =>
  series === undefined ? [] : [series, ...(series.others ?? [])];

/** An earlier job of the series. */
export interface Member extends Pick<SeriesPosition, 'isFirst'> {
  readonly job: string;
  readonly isOpen: boolean;
  /** The job has ended, but its items still ran when the person started the new one. */
  readonly hasJustRun: boolean;
  /** The job log as the job has left it. Omitted if its client was killed. */
  readonly log?: LogStamp | undefined;
}

/** Returns the jobs that remember finished items. All lists have the newest job first. */
export function selectHistoryJobs<M extends Member>(members: readonly M[]): M[] {
  const first = members.findIndex(({ isFirst }) => isFirst);
  return members.filter(({ isOpen }, at) => first < 0 || at <= first || isOpen);
}

/**
 * Returns the jobs that must share no item with a job that runs all its items. The shell has expanded the line of that job at its start. So
 * it can name a file that a job has changed or deleted since.
 */
export const selectConflictingJobs = <M extends Member>(members: readonly M[]): M[] =>
  members.filter(({ isOpen, hasJustRun }) => isOpen || hasJustRun);

/** Returns whether only these jobs have written a job log. A crash can shorten it, but only another program adds lines. */
export function isOwnLog(now: LogStamp, memory: readonly Member[]): boolean {
  const covers = ({ bytes, head }: LogStamp): boolean => now.bytes <= bytes && head.startsWith(now.head);
  return (
    memory.length > 0 && (memory[0]!.log === undefined || memory.some(({ log }) => log !== undefined && covers(log)))
  );
}
