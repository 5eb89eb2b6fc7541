/* Connects the lines of a job log with the runs of items, whose numbers can differ from job to job (ADR 26). */
import { type CommandOutcome, identifyRun } from '@das/contracts';
import { formatTimes, joblogHeader } from './output-files.js';

/** Returns the number and the times of a line. A filter such as awk can have changed its white space. */
function toKey(line: string): string {
  const [number, , start, duration] = line.trim().split(/\s+/, 4);
  return `${number} ${start} ${duration}`;
}

const toOutcomeKey = ({ item, output: { startedAt = 0, runMs = 0 } }: CommandOutcome): string =>
  toKey(`${item + 1} : ${formatTimes(startedAt, runMs)}`);
const getTimes = (key: string): string => key.slice(key.indexOf(' '));
const ignoredKeys = [joblogHeader, ''].map(toKey);

/** Stands for an item that was killed together with its worker. It has failed, and has no times. */
export const untimedRun = 'untimed';

/** How a job log differs from its index. */
export interface LogChanges {
  /** The runs whose lines the person has removed. The text is empty for a line of another program. */
  readonly removed: readonly string[];
  readonly hasNewLines: boolean;
}

/**
 * The runs that a job log has, or has had. Its _index_ lists all lines that were ever flushed, each with its run. A crash cannot lose such
 * a line, so the person has removed each one that is missing.
 */
export class LoggedRuns {
  readonly changes: LogChanges;
  /** The run for the key of each line, or the empty text if it is unknown. */
  readonly #index: Map<string, string>;
  readonly #earlier: Set<string>;
  readonly #added = new Set<string | undefined>();
  /** The keys of the lines with an unknown run, by their times. */
  readonly #unknown = new Map<string, string[]>();

  /** `index` comes from {@link formatIndex}. An empty log begins again, so it has none. */
  constructor(text: string, index = '') {
    const lines = text.split('\n').map(toKey);
    const entries = text === '' ? [] : index.split('\n').slice(0, -1);
    this.#index = new Map(entries.map((entry) => entry.split('\t') as [string, string]));
    // A line without its end is written again, and does not count as removed.
    this.#index.delete(lines.pop()!);
    const keys = new Set(lines.filter((key) => !ignoredKeys.includes(key)));
    const missing = [...this.#index].filter(([key]) => !keys.has(key));
    this.changes = {
      removed: missing.map(([, run]) => run),
      hasNewLines: [...keys].some((key) => !this.#index.has(key)),
    };
    this.#earlier = new Set(this.#index.values());
    // Only the next job can act on a removed line without a known run.
    for (const [key, run] of missing) if (run === '' || run === untimedRun) this.#index.delete(key);
    for (const key of keys) {
      if (this.#index.get(key)) continue;
      this.#index.set(key, '');
      this.#unknown.set(getTimes(key), [...(this.#unknown.get(getTimes(key)) ?? []), key]);
    }
  }

  /** Returns whether an earlier job has logged this run. Two runs can have equal times, so each unknown line stands for only one. */
  wasLogged(outcome: CommandOutcome): boolean {
    const run = identifyRun(outcome.output);
    if (run === undefined) return false;
    if (this.#earlier.has(run)) return true;
    const key = this.#unknown.get(getTimes(toOutcomeKey(outcome)))?.shift();
    if (key === undefined) return false;
    this.#index.set(key, run);
    this.#earlier.add(run);
    return true;
  }

  /** Returns whether this job has logged this run. */
  isAdded({ output }: CommandOutcome): boolean {
    return this.#added.has(identifyRun(output));
  }

  /** Records a line that this job has written. `startedAt` is its time, which an item without times gets from the client. */
  add(outcome: CommandOutcome, startedAt: number): void {
    const run = identifyRun(outcome.output);
    this.#index.set(toOutcomeKey({ ...outcome, output: { ...outcome.output, startedAt } }), run ?? untimedRun);
    if (run !== undefined) this.#added.add(run);
  }

  formatIndex(): string {
    return [...this.#index].map(([key, run]) => `${key}\t${run}\n`).join('');
  }
}
