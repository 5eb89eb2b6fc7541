import { stripVTControlCharacters } from 'node:util';
import { type JobEvent, describePart } from '@das/contracts';
import type { Cancel, Clock } from '@das/kernel';
import { toTerminalText } from '../core/format.js';
import { type LogEvent, findItem } from '../core/progress.js';

/** Limits for the standard error that a command shows. The log of the job has the rest. */
export const stderrLimits = {
  /** Time for which the lines of an item are collected. The end of the item would be too late, because it can run for hours. */
  holdMs: 2_000,
  lineCharsMax: 500,
  /** One item must not use up the lines of all others. */
  linesPerItemMax: 100,
  linesMax: 1_000,
} as const;

/** The lines of one attempt for one item. Lines that name no item form one group for each attempt. */
interface Group {
  readonly source: LogEvent;
  readonly item: string | undefined;
  readonly held: string[];
  count: number;
  cancel?: Cancel | undefined;
}

/** Groups the standard error of a job by item, limits it, and makes it safe for a terminal. */
export class StderrGroups {
  readonly #full = new AbortController();
  readonly #groups = new Map<string, Group>();
  /** The texts that were shown. Retries and speculative attempts usually repeat them. */
  readonly #shown = new Map<string, Group>();
  #count = 0;

  constructor(
    private readonly clock: Clock,
    private readonly show: (event: JobEvent) => void,
  ) {}

  /** Aborts when no further line will be shown, so that the cluster need not send any. */
  get full(): AbortSignal {
    return this.#full.signal;
  }

  add(event: LogEvent): void {
    for (const line of event.lines) if (!this.full.aborted) this.#addLine(event, toShownLine(line));
  }

  /** Shows all lines that are held back. */
  flush(): void {
    for (const group of this.#groups.values()) this.#release(group);
  }

  #addLine(source: LogEvent, line: string): void {
    if (this.#count === stderrLimits.linesMax) {
      this.flush();
      this.#noteRest(source, 'the job');
      return this.#full.abort();
    }
    const item = findItem(line);
    const key = `${source.part} ${source.attempt} ${item}`;
    const group = this.#groups.getOrInsert(key, { source, item, held: [], count: 0 });
    group.count += 1;
    if (group.count <= stderrLimits.linesPerItemMax) {
      this.#count += 1;
      group.held.push(line);
      group.cancel ??= this.clock.callAfter(stderrLimits.holdMs, () => this.#release(group));
    } else if (group.count === stderrLimits.linesPerItemMax + 1) {
      this.#release(group);
      this.#noteRest(source, item ?? describePart(source.part));
    }
  }

  #release(group: Group): void {
    group.cancel?.();
    group.cancel = undefined;
    const lines = group.held.splice(0);
    const text = lines.join('\n');
    if (lines.length === 0 || (this.#shown.get(text) ?? group) !== group) return;
    if (group.item !== undefined) this.#shown.set(text, group);
    this.show({ ...group.source, lines });
  }

  #noteRest({ job, at, inResults }: LogEvent, owner: string): void {
    const command = inResults === true ? `das results ${job} 2> FILE` : `das logs ${job}`;
    this.show({ event: 'note', job, at, message: `further standard error of ${owner} is only in: ${command}` });
  }
}

/** Keeps only the last state of a progress bar. Escapes control characters even for a pipe, which can end in a terminal. */
function toShownLine(line: string): string {
  const last = line.split('\r').findLast((text) => text !== '') ?? '';
  const text = toTerminalText(stripVTControlCharacters(last)).replaceAll('\n', ' ');
  return text.length <= stderrLimits.lineCharsMax ? text : `${text.slice(0, stderrLimits.lineCharsMax)}…`;
}
