import { annotateOption } from '@das/contracts';
import { type EffectiveLimits, logLimits } from './effective-limits.js';

/** Counts the log output of one attempt. Immutable: `admitLines` returns a new object. */
export interface LogBudget {
  readonly chars: number;
  readonly lines: number;
  readonly second: number;
  readonly linesInSecond: number;
  readonly dropped: number;
}
export const newLogBudget: LogBudget = { chars: 0, lines: 0, second: 0, linesInSecond: 0, dropped: 0 };

/** Limits for the log output of one attempt. */
export type LogBounds = Pick<EffectiveLimits, 'logBytes' | 'logLinesPerSecond'>;

/**
 * Returns the maximum number of log lines of an attempt. The size limit `logBytes` is not sufficient, because even a short line needs time
 * and memory. One line is allowed for every 50 bytes of `logBytes`, but at least `linesPerAttemptMax` lines.
 */
const getLinesMax = ({ logBytes }: LogBounds): number =>
  Math.max(logLimits.linesPerAttemptMax, Math.ceil(logBytes / 50));

/**
 * Applies the limits to lines that arrived at `nowMs`. Returns the lines that fit, and the new budget. The budget counts the dropped lines.
 */
export function admitLines(
  before: LogBudget,
  lines: readonly string[],
  nowMs: number,
  bounds: LogBounds,
): { budget: LogBudget; kept: string[] } {
  const second = Math.floor(nowMs / 1000);
  let budget = second === before.second ? before : { ...before, second, linesInSecond: 0 };
  const kept: string[] = [];
  for (const line of lines) {
    const fits = isWithinBudget(budget, line, bounds);
    if (fits) kept.push(line);
    budget = fits ? countLine(budget, line) : { ...budget, dropped: budget.dropped + 1 };
  }
  return { budget, kept };
}

const isWithinBudget = (budget: LogBudget, line: string, bounds: LogBounds): boolean =>
  budget.chars + line.length <= bounds.logBytes &&
  budget.lines < getLinesMax(bounds) &&
  budget.linesInSecond < bounds.logLinesPerSecond;

const countLine = (budget: LogBudget, line: string): LogBudget => ({
  ...budget,
  chars: budget.chars + line.length,
  lines: budget.lines + 1,
  linesInSecond: budget.linesInSecond + 1,
});

/** The options that {@link formatDroppedNotice} names. */
export const droppedNoticeAnnotations = [
  annotateOption('limits.logLinesPerSecond', '--limit log-rate'),
  annotateOption('limits.logBytes', '--limit log-size'),
];

/** Returns a line with the number of dropped lines, or undefined if no line was dropped. */
export const formatDroppedNotice = (budget: LogBudget, bounds: LogBounds): string | undefined =>
  budget.dropped === 0
    ? undefined
    : `… ${budget.dropped} lines dropped: one attempt may print ${getLinesMax(bounds)} lines (${bounds.logLinesPerSecond} per second; --limit log-rate) and ${bounds.logBytes} characters (--limit log-size)`;

/**
 * Splits text into lines. The parameter `rest` is the text after the last line break of the previous call. A line that is too long is
 * divided into several lines. `unfinished` has the positions of the lines that no line break follows.
 */
export function cutLines(rest: string, text: string): { lines: string[]; unfinished: number[]; rest: string } {
  const lines: string[] = [];
  const unfinished: number[] = [];
  for (const line of (rest + text).split('\n'))
    for (const [at, piece] of cutLong(line).entries()) {
      if (at > 0) unfinished.push(lines.length - 1);
      lines.push(piece);
    }
  const tail = lines.pop() ?? '';
  return { lines, unfinished, rest: tail };
}

function cutLong(line: string): string[] {
  if (line.length <= logLimits.lineCharsMax) return [line];
  const pieces: string[] = [];
  for (let at = 0; at < line.length; at += logLimits.lineCharsMax)
    pieces.push(line.slice(at, at + logLimits.lineCharsMax));
  return pieces;
}
