// The table of costs, and the budgets of the tiers. A cost is the number of seconds for which tests occupy one lane on two busy cores.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { sumOf } from './lists.mjs';
import { tiers } from './suites.mjs';

const tableFile = join(import.meta.dirname, 'costs.json');

/** The number of tasks that run at once. Tests often wait, so two tasks would leave two cores partly idle. Four overload them. */
export const lanes = 3;

/** The minutes for the tests of each tier. The build and the static checks come on top. `systems` has no budget. */
const budgetMinutes = { fast: 4.5, ci: 38, release: 80 };

/** Returns the seconds by tier and by entry. */
export const readCosts = () => JSON.parse(readFileSync(tableFile, 'utf8'));
export const writeCosts = (costs) => writeFileSync(tableFile, `${JSON.stringify(costs, undefined, 2)}\n`);

/** The unit tests of a project share one entry, so that a new one needs no measurement. */
const toEntry = ({ name, file, project }) => (project !== 'e2e' && file.endsWith('.ts') ? project : name);
const groupByEntry = (suites, tier) => [
  ...Map.groupBy(
    suites.filter((suite) => suite.tier === tier),
    toEntry,
  ),
];

/** Returns the recorded seconds of some suites. */
export const weigh = (suites, costs) =>
  sumOf(tiers, (tier) => sumOf(groupByEntry(suites, tier), ([entry]) => costs[tier][entry] ?? 0));

/** Returns the table after a run. An entry changes only if all its tests have passed. */
export function updateCosts(suites, costs, results) {
  const isComplete = ({ failures, skips }) => failures.length + skips.length === 0;
  const findSeconds = ({ name }) => results.find((result) => result.name === name && isComplete(result))?.seconds;
  const toRow = (tier, [entry, list]) => {
    const isMeasured = list.every((suite) => findSeconds(suite) !== undefined);
    return [entry, isMeasured ? Math.ceil(sumOf(list, findSeconds)) : costs[tier][entry]];
  };
  const toTable = (tier) => Object.fromEntries(groupByEntry(suites, tier).map((group) => toRow(tier, group)));
  return Object.fromEntries(tiers.map((tier) => [tier, toTable(tier)]));
}

/** Returns the lines of a report: the recorded cost of each tier among `suites` next to its budget, and the entries without a cost. */
export function reportBudgets(suites, costs) {
  return Object.entries(budgetMinutes).flatMap(([tier, budget]) => {
    const entries = groupByEntry(suites, tier).map(([entry]) => entry);
    if (entries.length === 0) return [];
    const unknown = entries.filter((entry) => costs[tier][entry] === undefined);
    const minutes = sumOf(entries, (entry) => costs[tier][entry] ?? 0) / 60 / lanes;
    return [
      `The tier ${tier} has a recorded cost of ${minutes.toFixed(1)} minutes, and a budget of ${budget}.`,
      ...unknown.map((entry) => `  ${entry} has no recorded cost. To record it: npm test -- --record ${entry}`),
    ];
  });
}
