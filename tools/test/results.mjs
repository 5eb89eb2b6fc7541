// The results of a task: one line of JSON for each suite, written as soon as the suite ends. So a task that hangs loses only one result.
import { appendFileSync, existsSync, readFileSync } from 'node:fs';

/**
 * @typedef {object} Result
 * @property {string} name The name of the suite.
 * @property {number} passed
 * @property {string[]} failures One text for each failed test.
 * @property {string[]} skips One reason for each skipped test. It is empty if the test gave none.
 * @property {number} seconds
 */

const empty = { passed: 0, failures: [], skips: [], seconds: 0 };

/** Returns the result of a check that is no suite. */
export const toResult = (name, failures) => ({ ...empty, name, passed: failures.length > 0 ? 0 : 1, failures });

/** Returns a function that returns the seconds since this call. */
export function startTimer() {
  const began = performance.now();
  return () => (performance.now() - began) / 1000;
}

/** Appends a result to the file of this task. */
export function writeResult(result) {
  appendFileSync(process.env.DAS_TEST_RESULTS, `${JSON.stringify({ ...empty, ...result })}\n`);
}

/** @returns {Result[]} */
export const readResults = (file) =>
  (existsSync(file) ? readFileSync(file, 'utf8') : '')
    .split('\n')
    .filter(Boolean)
    .map((line) => JSON.parse(line));
