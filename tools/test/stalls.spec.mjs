// @tier ci
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { test } from 'node:test';
import { execute } from './execute.mjs';
import { needs } from './needs.mjs';
import { Stalls } from './stalls.mjs';

/** Ends when it sees that its clock has jumped. */
const observer = `let last = Date.now();
setInterval(() => (Date.now() - last > 4000 ? process.exit() : (last = Date.now())), 20);`;

test('a stall also stops a process in another session, and leaves no control group', needs('mount'), async () => {
  const stalls = new Stalls(2_000);
  const [file, ...args] = stalls.wrap(['setsid', process.execPath, '-e', observer]);
  const { problem } = await execute(file, args, { timeout: 60_000 });
  stalls.stop();
  stalls.remove();
  assert.equal(problem, undefined);
  assert.equal(existsSync(args.find((word) => word.startsWith('/sys/'))), false);
});
