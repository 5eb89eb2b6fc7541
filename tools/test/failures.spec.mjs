import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatFailure, formatFailures } from './failures.mjs';

test('a failure has its name and the relevant lines of its reason', () => {
  const reason = [
    '\u001b[31mnot within 90000 ms\u001b[39m',
    '',
    '    at it (a.spec.ts:3:1)',
    '    at x (node_modules/y.js:1:1)',
  ];
  assert.equal(
    formatFailure('joins', reason.join('\n')),
    '● joins\n    not within 90000 ms\n        at it (a.spec.ts:3:1)',
  );
});

test('summary has a limited length, even with 500 failures', () => {
  const text = formatFailures(Array.from({ length: 500 }, () => formatFailure('fails', 'line\n'.repeat(1_000))));
  assert.equal(text.split('\n').length, 1 + 8 * 17 + 1);
  assert.match(text, /… and 492 more$/);
});

test('summary is empty if there are no failures', () => {
  assert.equal(formatFailures([]), '');
});
