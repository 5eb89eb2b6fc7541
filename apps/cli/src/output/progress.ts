import type { JobEvent } from '@das/contracts';
import type { Clock } from '@das/kernel';
import { type JobProgress, formatProgress } from '../core/format.js';
import { toJobProgress } from './event.js';
import { formatLogLines } from './stderr-groups.js';

/** Minimum interval between two progress lines (ms). */
const lineEveryMs = 2_000;
const barColumns = 28;

/** Shows the progress of a job on standard error. */
export interface ProgressView {
  showEvent(event: JobEvent): void;
  /** Removes the progress bar, so that other lines can follow. */
  close(): void;
}

interface ViewOptions {
  /** Without it, the progress is printed as lines. */
  readonly showBar?: ((text: string | undefined) => void) | undefined;
  readonly json: boolean;
  readonly writeErr: (line: string) => void;
  readonly clock: Clock;
}

export function createProgressView(options: ViewOptions): ProgressView {
  if (options.json) return { showEvent: (event) => options.writeErr(JSON.stringify(event)), close: () => undefined };
  return options.showBar ? new BarView(options) : new LineView(options);
}

/** Returns the text for a note or for standard error. */
function formatMessage(event: JobEvent): string | undefined {
  if (event.event === 'log') return formatLogLines(event);
  return event.event === 'note' ? `note: ${event.message}` : undefined;
}

class LineView implements ProgressView {
  #last = '';
  #at = -Infinity;
  constructor(private readonly options: ViewOptions) {}

  showEvent(event: JobEvent): void {
    const { writeErr: err, clock } = this.options;
    const message = formatMessage(event);
    if (message !== undefined) err(message);
    if (event.event !== 'progress' || clock.monotonic() - this.#at < lineEveryMs) return;
    const line = formatProgress(toJobProgress(event));
    if (line !== this.#last) err(line);
    [this.#last, this.#at] = [line, clock.monotonic()];
  }
  close(): void {
    this.#last = '';
  }
}

class BarView implements ProgressView {
  constructor(private readonly options: ViewOptions) {}

  showEvent(event: JobEvent): void {
    const message = formatMessage(event);
    if (message !== undefined) this.options.writeErr(message);
    if (event.event === 'progress') this.options.showBar?.(formatBar(toJobProgress(event)));
  }
  close(): void {
    this.options.showBar?.(undefined);
  }
}

/** Returns a bar for a share between 0 and 1. */
export const drawBar = (share: number): string => '█'.repeat(Math.round(share * barColumns)).padEnd(barColumns, '░');

function formatBar(progress: JobProgress): string {
  // While items are still being added, the bar stays at 0. Otherwise, it would move backwards whenever the total increases.
  const share = progress.final ? (progress.done + progress.failed) / Math.max(progress.total, 1) : 0;
  return ` ${drawBar(share)}  ${formatProgress(progress)}`;
}
