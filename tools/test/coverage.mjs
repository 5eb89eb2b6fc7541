// The coverage of the cores. They are deterministic and free of I/O, so nearly all their branches are easy to test.
import { existsSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { formatFailure } from './failures.mjs';
import { root } from './needs.mjs';
import { toResult } from './results.mjs';

const branchesPercentMin = 95;

/** Returns the branches in the report of a task. A branch has the same ID in each copy of the clone. */
export function readBranches(folder) {
  const file = join(folder, 'coverage-final.json');
  const sources = existsSync(file) ? Object.values(JSON.parse(readFileSync(file, 'utf8'))) : [];
  return sources.flatMap(({ path, b: counts }) =>
    Object.values(counts)
      .flat()
      .map((count, index) => ({ id: `${relative(root, path)} ${index}`, isCovered: count > 0 })),
  );
}

/** Prints the share of the branches that any task has covered, and returns it as a result. */
export function checkCoverage(branches) {
  const count = (list) => new Set(list.map(({ id }) => id)).size;
  const percent = (100 * count(branches.filter(({ isCovered }) => isCovered))) / count(branches);
  const text = `The tests cover ${percent.toFixed(1)} % of the branches in src/core folders. The minimum is ${branchesPercentMin} %.`;
  console.log(text);
  return toResult('coverage', percent >= branchesPercentMin ? [] : [formatFailure('the coverage of the cores', text)]);
}
