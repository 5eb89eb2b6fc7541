// @tier release
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';

const program = join(import.meta.dirname, '../../bench/schedule.mjs');

// The case `large` is left out, because `uneven` finds the same defects.
for (const name of ['small', 'uneven', 'slow'])
  test(`the figures of bench/schedule.mjs are within their bounds: ${name}`, async () => {
    await promisify(execFile)(process.execPath, [program, '--only', name]);
  });
