import { join } from 'node:path';
import { SystemClock } from '@das/platform';
import { useHomeDatabase } from '@das/embedded-servers';
import { startProcess } from '../support/command-line.js';
import { repository } from '../support/harness.js';

/** tools/test/needs.mjs builds 0.3.0 in this folder, from the history of the clone. */
export const oldestFolder = process.env['DAS_TEST_OLDEST_RELEASE'] ?? '';

/** The words that start `das` of 0.3.0, with its own nodes instead of those that the runner of the tests has chosen. */
export const oldestDas = [
  'env',
  `DAS_NODE_PROGRAM=${join(oldestFolder, 'dist/node.js')}`,
  process.execPath,
  join(oldestFolder, 'dist/das.js'),
];

/** Runs a client of Postgres, such as `psql`, on the database of a stopped home. Returns its output. @throws Error if it fails. */
export async function runOnDatabase(home: string, words: readonly string[]): Promise<string> {
  const run = (url: string) => startProcess([...words, url], repository, process.env).ended;
  const { code, stdout, stderr } = await useHomeDatabase({ home, clock: new SystemClock(), env: process.env }, run);
  if (code !== 0) throw new Error(`${words.join(' ')}: ${stderr}`);
  return stdout;
}
