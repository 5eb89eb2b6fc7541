// @tier ci
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repository } from '../../support/harness.js';
import { isEqual, readCases } from './compare.js';

const page = readFileSync(join(repository, 'docs/coming-from/gnu-parallel.md'), 'utf8');
const section = page.slice(page.indexOf('## Comparison'));

it('the page for users of GNU parallel has the counts of the manual, and lists the rest', () => {
  const cases = readCases('manual.txt').filter(({ needs }) => needs === undefined);
  expect(section).toContain(`${cases.filter(isEqual).length} of ${cases.length} `);
  const reasons = cases.flatMap(({ refused, noted }) => refused ?? noted ?? []);
  expect(reasons.filter((reason) => !section.includes(reason))).toEqual([]);
});
