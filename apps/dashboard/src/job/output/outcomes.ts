import { type CommandOutcome, type OutcomeLine, toCommandOutcome } from '@das/contracts';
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
