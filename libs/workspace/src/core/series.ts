/* Decides which jobs form a series, and which of them the cluster must compare with a new one (ADR 121). */
import type { Variables } from '@das/contracts';
import { type JobNote, type LogStamp, type SeriesPlace, toSortedJson } from './proof.js';

/** Each shell sets these variables itself, so an item never gets the value of its submitter. */
const ofShell: ReadonlySet<string> = new Set(['_', 'OLDPWD', 'PWD', 'SHLVL']);

/** Returns the variables and the exported functions that a text names, also through these functions. */
function findNamed(text: string, variables: Variables, found = new Map<string, string>()): Map<string, string> {
  const functions = (text.match(/[\w.:-]+/g) ?? []).map((word) => `BASH_FUNC_${word}%%`);
  const names = [...text.matchAll(/\$\{?[#!]?(\w+)/g)].map(([, name = '']) => name);
  for (const name of [...names, ...functions]) {
    if (!Object.hasOwn(variables, name) || found.has(name) || ofShell.has(name)) continue;
    found.set(name, variables[name]!);
    if (name.endsWith('%%')) findNamed(variables[name]!, variables, found);
  }
  return found;
}

/** Returns a text that is equal for the jobs of one series. It contains secrets, so only its digest is stored. `log` is the path of a job log. */
export function describeSeries(job: JobNote & { readonly variables: Variables }, log?: string): string {
  const { folder, codeFolder, code, params, shellText = '', grants, variables } = job;
  if (log !== undefined) return JSON.stringify([folder, log]);
  const { run, words = [] } = code.command ?? {};
  // A program runs from its own file, so a correction keeps its series. The options that cut and group the items do not count either.
  const program = run === 'file' ? [codeFolder, code.filename] : run === 'words' ? [] : [code.language, code.digest];
  const named = findNamed([shellText, ...words].join(' '), variables);
  for (const name of grants.variables) named.set(name, variables[name]!);
  return toSortedJson([folder, program, words, params, Object.fromEntries(named)]);
}

/** An earlier job of the series. */
export interface Member extends Pick<SeriesPlace, 'isFirst'> {
  readonly job: string;
  readonly isOpen: boolean;
  /** The job has ended, but its items still ran when the person started the new one. */
  readonly hasJustRun: boolean;
  /** The job log as the job has left it. Omitted if its client was killed. */
  readonly log?: LogStamp | undefined;
}

/** Returns the jobs that remember finished items. All lists have the newest job first. */
export function selectMemory<M extends Member>(members: readonly M[]): M[] {
  const first = members.findIndex(({ isFirst }) => isFirst);
  return members.filter(({ isOpen }, at) => first < 0 || at <= first || isOpen);
}

/**
 * Returns the jobs that must share no item with a job that runs all its items. The shell has expanded the line of that job at its start. So
 * it can name a file that a job has changed or deleted since.
 */
export const selectRivals = <M extends Member>(members: readonly M[]): M[] =>
  members.filter(({ isOpen, hasJustRun }) => isOpen || hasJustRun);

/** Returns whether only these jobs have written a job log. A crash can shorten it, but only another program adds lines. */
export function isOwnLog(now: LogStamp, memory: readonly Member[]): boolean {
  const covers = ({ bytes, head }: LogStamp): boolean => now.bytes <= bytes && head.startsWith(now.head);
  return (
    memory.length > 0 && (memory[0]!.log === undefined || memory.some(({ log }) => log !== undefined && covers(log)))
  );
}
