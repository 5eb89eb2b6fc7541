// Turns the results of a run into the text at its end. Pure functions.
import { formatFailure, formatFailures } from './failures.mjs';
import { otherTitle, parseReason, table } from './needs.mjs';
import { groupBy } from './plan.mjs';

/** CPU seconds for `npm test` and for CI. Two cores give about 110 per minute. */
const budgets = {
  'static checks': { fast: 90, ci: 150 },
  'tools and simulator': { fast: 25, ci: 200 },
  'unit tests': { fast: 260, ci: 450 },
  'end-to-end, fixed': { fast: 65, ci: 450 },
  'end-to-end, slice': { ci: 870 },
};
const expensiveCount = 10;
const namesMax = 6;

const sumOf = (list, toNumber) => list.reduce((sum, entry) => sum + toNumber(entry), 0);
const formatSeconds = (seconds) => String(Math.round(seconds)).padStart(6);
const formatNames = (names) =>
  names.slice(0, namesMax).join(', ') + (names.length > namesMax ? ` and ${names.length - namesMax} more` : '');

function findBudget({ name }, suites) {
  if (name in budgets) return name;
  if (name.startsWith('e2e'))
    return suites.find((suite) => suite.name === name)?.tier === 'slice' ? 'end-to-end, slice' : 'end-to-end, fixed';
  return /^(?:\.$|tools\/)/.test(name) ? 'tools and simulator' : 'unit tests';
}

/** Lists the CPU seconds of each kind of check, and of the most expensive files. `budget` is undefined for a run that has none. */
function formatCosts(results, suites, budget) {
  const groups = groupBy(results, (result) => findBudget(result, suites));
  const kinds = Object.keys(budgets).filter((kind) => groups.has(kind));
  const lines = kinds.map((kind) => {
    const [used, limit] = [sumOf(groups.get(kind), ({ cpu }) => cpu), budgets[kind][budget]];
    const note = limit === undefined ? '' : ` (${used > limit ? 'warning: over the ' : ''}budget of ${limit})`;
    return `${formatSeconds(used)}  ${kind}${note}`;
  });
  const files = results.filter((result) => suites.some(({ name }) => name === result.name));
  const top = files.sort((one, other) => other.cpu - one.cpu).slice(0, expensiveCount);
  const topLines = top.map(({ cpu, wall, name }) => `${formatSeconds(cpu)}${formatSeconds(wall)}  ${name}`);
  return ['── CPU seconds', ...lines, '── the most expensive files, in CPU and wall seconds', ...topLines];
}

const listSkips = (results) => results.flatMap(({ name, skips }) => skips.map((reason) => ({ name, reason })));

/** Returns the programs whose absence skipped tests. */
export function listMissingPrograms(results) {
  const names = listSkips(results).flatMap(({ reason }) => parseReason(reason));
  return [...new Set(names)].filter((name) => Object.hasOwn(table, name) && !table[name].ability);
}

function formatLeftOut(results, others, commands) {
  const format = (entries, unit, showNames) =>
    [...groupBy(entries, ({ reason }) => reason)].sort().map(([reason, list]) => {
      const names = showNames ? `: ${formatNames([...new Set(list.map(({ name }) => name))])}` : '';
      return `${String(list.length).padStart(6)} ${unit}, ${reason || 'without a reason'}${names}`;
    });
  const lines = [...format(others, 'files', false), ...format(listSkips(results), 'tests', true)];
  const hints = commands.length > 0 ? ['To install what is missing:', ...commands.map((line) => `  ${line}`)] : [];
  return lines.length > 0 ? ['── not run', ...lines, ...hints] : [];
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
 * `commands` install the missing programs.
 */
export function summarize(results, { selected, others, budget, isStrict, commands, footer }) {
  const failures = [...results.flatMap((result) => result.failures), ...findGaps(results, selected, isStrict)];
  const passed = sumOf(results, (result) => result.passed);
  const lines = [
    ...formatCosts(results, selected, budget),
    ...formatLeftOut(results, others, commands),
    formatFailures(failures),
    footer,
    `${passed} passed, ${failures.length} failed, ${listSkips(results).length} skipped`,
  ];
  return { text: lines.filter(Boolean).join('\n'), isPassed: failures.length === 0 };
}
