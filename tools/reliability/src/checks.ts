import type { PartView } from '@das/contracts';

/** Maximum number of differences that one message lists as examples. */
const differencesMax = 5;

/** Compares a result with the expected text. Returns a message for each kind of difference. */
export function checkResult(source: string, expected: string, got: string): string[] {
  if (got === expected) return [];
  const expectedCounts = countLines(expected);
  const foundCounts = countLines(got);
  const lost = [...expectedCounts]
    .filter(([line, times]) => (foundCounts.get(line) ?? 0) < times)
    .map(([line]) => line);
  const extra = [...foundCounts]
    .filter(([line, times]) => (expectedCounts.get(line) ?? 0) < times)
    .map(([line]) => line);
  if (lost.length === 0 && extra.length === 0) return [`${source}: all lines are present, but in the wrong order`];
  return [
    ...(lost.length > 0 ? [`${source}: ${lost.length} lines are missing: ${formatSample(lost)}`] : []),
    ...(extra.length > 0
      ? [`${source}: ${extra.length} lines are repeated or unexpected: ${formatSample(extra)}`]
      : []),
  ];
}

/**
 * Checks the parts of a successful job. Every item must be in exactly one part. Every part must be committed, and no part may be committed
 * by two attempts. Returns a message for each violation.
 */
export function checkParts(parts: readonly PartView[], items: number): string[] {
  const faults: string[] = [];
  const maps = parts.filter(({ kind }) => kind === 'map').sort((one, other) => one.from - other.from);
  let reached = 0;
  for (const { part, from, to } of maps) {
    if (from > reached) faults.push(`no part has the items ${reached} to ${from - 1}`);
    if (from < reached) faults.push(`${part} repeats items from ${from} onwards`);
    reached = Math.max(reached, to);
  }
  if (reached !== items) faults.push(`the parts end at item ${reached} instead of ${items}`);
  for (const { part, state, attempts } of parts) {
    const commits = attempts.filter((attempt) => attempt.state === 'committed').length;
    if (state !== 'committed') faults.push(`${part} is ${state}, although the job succeeded`);
    else if (commits > 1) faults.push(`${part} was committed by ${commits} attempts`);
  }
  return faults.length <= differencesMax
    ? faults
    : [...faults.slice(0, differencesMax), `… and ${faults.length - differencesMax} more`];
}

function countLines(text: string): Map<string, number> {
  const lines = new Map<string, number>();
  for (const line of text.split('\n')) if (line !== '') lines.set(line, (lines.get(line) ?? 0) + 1);
  return lines;
}

export const formatSample = (lines: readonly string[]): string =>
  lines
    .slice(0, differencesMax)
    .map((line) => line.slice(0, 80))
    .join(', ') + (lines.length > differencesMax ? ', …' : '');
