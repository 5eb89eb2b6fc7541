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
