// Formats the failures of a test run. They are printed again at the end, because users look there first.
import { stripVTControlCharacters } from 'node:util';

const linesOfEach = 16;
const failuresMax = 8;

/** Returns the name of a test and the relevant lines of the reason why it failed. */
export function formatFailure(name, reason) {
  const lines = stripVTControlCharacters(reason).split('\n');
  const relevant = lines.filter((line) => line.trim() !== '' && !/^\s+at .*(?:node_modules|node:internal)/.test(line));
  return [`● ${name}`, ...relevant.map((line) => `    ${line}`)].join('\n');
}

/** Returns the text that is printed at the end, with the beginning of the first failures. It is empty if there are no failures. */
export function formatFailures(failures) {
  if (failures.length === 0) return '';
  const shown = failures.slice(0, failuresMax).map((text) => text.split('\n', linesOfEach + 1).join('\n'));
  const more = failures.length - failuresMax;
  return ['── failures', ...shown, ...(more > 0 ? [`… and ${more} more`] : [])].join('\n');
}
