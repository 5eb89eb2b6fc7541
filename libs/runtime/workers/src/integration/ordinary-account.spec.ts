// @tier release
import { execFile } from 'node:child_process';
import { chmod, chown, mkdir, readFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import process from 'node:process';
import { promisify } from 'node:util';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';

const nonRootUid = 61_234;
const repository = resolve(__dirname, '../../../../..');
const timeoutMs = 600_000;
const files = ['escapes', 'limits', 'memory', 'metadata', 'shared-folders', 'system-programs', 'worker-identity'].map(
  (name) => `libs/runtime/workers/src/integration/${name}.spec.ts`,
);

/** What the environment of Jest reports about one file. */
interface Result {
  readonly name: string;
  readonly passed: number;
  readonly failures: readonly string[];
  readonly skips: readonly string[];
}

/** Runs the files as a non-root user. The repository is mounted at a path that every user can access. */
async function runAsOrdinaryUser(): Promise<Result[]> {
  const folder = createTestFolder();
  const shown = join(folder, 'repository');
  const results = join(folder, 'results.jsonl');
  await mkdir(shown);
  await Promise.all([chown(folder, nonRootUid, nonRootUid), chmod(folder, 0o755)]);
  const mount = ['sh', '-c', 'mount --bind "$1" "$2" && cd "$2" && shift 2 && exec "$@"', 'sh', repository, shown];
  const account = ['setpriv', `--reuid=${nonRootUid}`, `--regid=${nonRootUid}`, '--clear-groups'];
  const jest = [process.execPath, 'node_modules/jest/bin/jest.js', '-c', 'tools/test/queue.config.mjs'];
  const options = ['--runInBand', `--cacheDirectory=${folder}/cache`, '--runTestsByPath', 'tools/test/entry.cjs'];
  const { PATH, NODE_OPTIONS } = process.env;
  const env = {
    PATH,
    NODE_OPTIONS,
    HOME: folder,
    DAS_TEST_PROJECT: 'libs/runtime/workers',
    DAS_TEST_FILES: JSON.stringify(files),
    DAS_TEST_RESULTS: results,
  };
  await promisify(execFile)('unshare', ['--mount', ...mount, ...account, ...jest, ...options], {
    env,
    timeout: timeoutMs,
  });
  const lines = (await readFile(results, 'utf8')).trimEnd().split('\n');
  return lines.map((line) => JSON.parse(line) as Result);
}

it(
  'the results are the same if a non-root user starts the node',
  async () => {
    needs('mount', 'python', 'bubblewrap', 'java', 'imagemagick', 'fonts', 'scikit-learn');
    const results = await runAsOrdinaryUser();
    expect(results.filter(({ passed }) => passed > 0).map(({ name }) => name)).toEqual(files);
    expect(results.flatMap(({ failures }) => failures)).toEqual([]);
    // Three modes cannot limit the number of processes without root.
    expect(results.flatMap(({ skips }) => skips)).toEqual(Array(3).fill('needs root'));
  },
  timeoutMs + 10_000,
);
