import { type CommandOutcome, type OutcomeLine, toCommandOutcome } from '@das/contracts';
import { tryOr } from '@das/kernel';
import type { Lines } from '../../live/read-lines.js';

/** Maximum number of characters that the page shows of one stream. */
const textCharactersMax = 4_000;

/** Parses the partial results of a command. The preview can end within a line. */
export const toOutcomes = ({ lines, isComplete }: Lines) => ({
  outcomes: lines.flatMap(parseLine),
  isComplete,
});

function parseLine(line: string): CommandOutcome[] {
  try {
    return [toCommandOutcome(JSON.parse(line) as OutcomeLine)];
  } catch {
    return [];
  }
}

/** Maximum number of characters that the page shows of an item. */
const itemCharactersMax = 200;

/** Formats a line of `/items`: a text without quotes, a file as its name, and each other value as JSON with all its digits. */
export function formatItem(line: string, isFile = false): string {
  const value = tryOr(() => JSON.parse(line) as unknown, undefined);
  const name = isFile ? (value as { name?: unknown } | undefined)?.name : value;
  const text = typeof name === 'string' ? name : line;
  return text.length > itemCharactersMax ? `${text.slice(0, itemCharactersMax)}…` : text;
}

/** Says how an item has ended: `exit code 0`, `SIGKILL`, or the reason why it has neither. */
export function describeEnding({ output: { exitCode, signal, skipped }, error }: CommandOutcome): string {
  if (exitCode !== undefined) return `exit code ${exitCode}`;
  return signal ?? error?.message ?? (skipped ? 'skipped' : '');
}

/** Keeps the beginning and the end of a long text, because the reason for a failure is usually at its end. */
export function shortenText(text: string): string {
  if (text.length <= textCharactersMax) return text;
  const half = textCharactersMax / 2;
  return `${text.slice(0, half)}\n… the download has all output …\n${text.slice(-half)}`;
}
