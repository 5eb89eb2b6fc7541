// Turns the results of a run into the text at its end. Pure functions.
import { formatFailure, formatFailures } from './failures.mjs';
import { sumOf } from './lists.mjs';
import { otherTitle, parseReason, table } from './needs.mjs';

const namesMax = 6;
const tierCommands = {
  fast: 'npm test',
  ci: '.ci/run',
  release: 'npm test -- --release',
  systems: 'npm test -- --systems',
};

const formatNames = (names) =>
  names.slice(0, namesMax).join(', ') + (names.length > namesMax ? ` and ${names.length - namesMax} more` : '');

const listSkips = (results) => results.flatMap(({ name, skips }) => skips.map((reason) => ({ name, reason })));

/** Returns the programs whose absence skipped tests. */
export function listMissingPrograms(results) {
  const names = listSkips(results).flatMap(({ reason }) => parseReason(reason));
  return [...new Set(names)].filter((name) => Object.hasOwn(table, name) && !table[name].ability);
}

/** Returns the end of a sentence that says why tests were skipped. */
function explainSkip(reason) {
  if (reason === otherTitle) return 'because -t selects other titles';
  const describe = (name) => (Object.hasOwn(table, name) ? (table[name].ability ?? `the program ${name}`) : name);
  const missing = parseReason(reason).map(describe);
  return missing.length > 0 ? `because this run lacks ${missing.join(' and ')}` : 'without a reason';
}

const formatCount = ({ length }, noun) => `${length} ${noun}${length === 1 ? ' was' : 's were'}`;

function formatLeftOut(results, others, commands) {
  const files = [...Map.groupBy(others, ({ tier }) => tier)].map(
    ([tier, list]) => `${formatCount(list, 'file')} left to the tier ${tier}. To run that tier: ${tierCommands[tier]}`,
  );
  const tests = [...Map.groupBy(listSkips(results), ({ reason }) => reason)].flatMap(([reason, list]) => [
    `${formatCount(list, 'test')} skipped ${explainSkip(reason)}:`,
    `  ${formatNames([...new Set(list.map(({ name }) => name))])}`,
  ]);
  const hints = commands.length > 0 ? ['To install what is missing:', ...commands.map((line) => `  ${line}`)] : [];
  return files.length + tests.length > 0 ? ['── not run', ...files, ...tests, ...hints] : [];
}

/** Returns failures for tests that did not run although they should. Only what a machine cannot do excuses a test in a strict run. */
function findGaps(results, selected, isStrict) {
  const absent = selected.filter((suite) => !results.some(({ name }) => name === suite.name)).map(({ name }) => name);
  const skips = listSkips(results);
  const unexplained = skips.filter(({ reason }) => parseReason(reason).length === 0 && reason !== otherTitle);
  const files = results.filter((result) => selected.some(({ name }) => name === result.name));
  const isEmpty = skips.length > 0 && files.every(({ passed, failures }) => passed + failures.length === 0);
  const missing = listMissingPrograms(results);
  const gaps = [
    ['files without a result', absent],
    ['tests were skipped without `needs`', [...new Set(unexplained.map(({ name }) => name))]],
    ['no test has run in', isEmpty ? files.map(({ name }) => name) : []],
    ['programs are missing', isStrict ? missing : []],
  ];
  return gaps.filter(([, names]) => names.length > 0).map(([title, names]) => formatFailure(title, formatNames(names)));
}

/**
 * Returns the text of the summary, and whether the run has passed. The last line is `N passed, N failed, N skipped`.
 * `others` are the suites of other tiers, and `commands` install the missing programs.
 */
export function summarize(results, { selected, others, isStrict, commands, footer }) {
  const failures = [...results.flatMap((result) => result.failures), ...findGaps(results, selected, isStrict)];
  const passed = sumOf(results, (result) => result.passed);
  const lines = [
    ...formatLeftOut(results, others, commands),
    formatFailures(failures),
    footer,
    `${passed} passed, ${failures.length} failed, ${listSkips(results).length} skipped`,
  ];
  return { text: lines.filter(Boolean).join('\n'), isPassed: failures.length === 0 };
}
