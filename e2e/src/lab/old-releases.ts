import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { SystemClock } from '@das/platform';
import { useHomeDatabase } from '@das/embedded-servers';
import { startProcess } from '../support/command-line.js';
import { repository } from '../support/harness.js';

type Release = Readonly<Record<'version' | 'commit', string>>;

const releases = JSON.parse(readFileSync(join(repository, 'tools/test/old-releases.json'), 'utf8')) as Release[];

/** tools/test/needs.mjs builds each earlier release in a folder, from the history of the clone. */
function describeRelease({ version, commit }: Release) {
  const folder = `${process.env['DAS_TEST_RELEASES']}${version}`;
  // With its own nodes instead of those that the runner of the tests has chosen.
  const nodes = `DAS_NODE_PROGRAM=${join(folder, 'dist/node.js')}`;
  return { version, commit, folder, das: ['env', nodes, process.execPath, join(folder, 'dist/das.js')] };
}

/** A test with this release needs `oldest-release`. */
export const oldest = describeRelease(releases[0]!);
/** A test with this release needs `previous-release`. Only this release can share a cluster with this version. */
export const previous = describeRelease(releases.at(-1)!);

/** Runs a client of Postgres, such as `psql`, on the database of a stopped home. Returns its output. @throws Error if it fails. */
export async function runOnDatabase(home: string, words: readonly string[]): Promise<string> {
  const run = (url: string) => startProcess([...words, url], repository, process.env).ended;
  const { code, stdout, stderr } = await useHomeDatabase({ home, clock: new SystemClock(), env: process.env }, run);
  if (code !== 0) throw new Error(`${words.join(' ')}: ${stderr}`);
  return stdout;
}
