// @tier ci
// `expansions.txt` has lines `$ …`, each with the commands that GNU parallel 20221122 makes of it. The test needs no cluster.
// After you have added a line, record the commands again: `UPDATE_EXPANSIONS=1 npm test -- gnu-parallel/expansions`.
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { callDas } from '../../support/command-line.js';
import { writeFiles } from '../../support/harness.js';

const file = join(__dirname, 'expansions.txt');
const cases = readFileSync(file, 'utf8')
  .split(/^\$ /m)
  .slice(1)
  .map((block) => ({ line: block.slice(0, block.indexOf('\n')), commands: block.slice(block.indexOf('\n') + 1) }));

const folder = createTestFolder();
const env = { PATH: '/usr/bin:/bin', HOME: createTestFolder() };

/** Runs a line in which `RUN` is a function with this body. */
const runLine = (line: string, body: string): string =>
  execFileSync('bash', ['-c', `RUN() { ${body}; }; ${line}`], {
    cwd: folder,
    env,
    stdio: ['ignore'],
    encoding: 'utf8',
  });

beforeAll(async () => {
  await writeFiles(folder, { 'a.txt': '', 'b.txt': '', 'two words.txt': '', 'in/x.csv': '', list: 'a.txt\nb c\n' });
  for (const name of ['tool.sh', 'tool.py']) writeFileSync(join(folder, name), '#!/bin/sh\n', { mode: 0o755 });
  if (process.env['UPDATE_EXPANSIONS'] !== '1') return;
  for (const one of cases) one.commands = runLine(one.line, 'parallel --will-cite --keep-order --dry-run "$@"');
  writeFileSync(file, cases.map(({ line, commands }) => `$ ${line}\n${commands}`).join(''));
});

it.each(cases)('das run makes the commands of GNU parallel: $line', async (one) => {
  const words = runLine(one.line, `printf '%s\\0' "$@"; cat`).split('\0');
  const input = words.pop();
  const { code, stdout } = await callDas(['run', '--dry-run', ...words], folder, env, input);
  expect({ code, stdout }).toEqual({ code: 0, stdout: one.commands });
});
