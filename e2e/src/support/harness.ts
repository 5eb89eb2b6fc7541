import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { needs } from '@das/testing/run';
import { borrowCluster, shared } from './shared-clusters.js';
import { TestCluster, type TestClusterOptions, testCluster } from './test-cluster.js';

export { restoreCluster, shared } from './shared-clusters.js';
export {
  TestCluster,
  type TestClusterOptions,
  addSandboxPolicy,
  patientDetectors,
  testCluster,
  userHome,
} from './test-cluster.js';
export { until, waitForEnd } from './until.js';

export const repository = resolve(__dirname, '../../..');
const nodeProgram = process.env['DAS_NODE_PROGRAM'];
/** Main script of the `das` command. If the nodes run from a bundle, the command comes from the same bundle. */
export const dasProgram =
  nodeProgram === undefined ? join(repository, 'apps/cli/dist/main.js') : join(dirname(nodeProgram), 'das.js');

/** Declares the programs of a cluster. Files that use only {@link testCluster} or `das up` must call this function. */
export const needsCluster = (): void => needs('nats', 'postgres', 'bubblewrap', 'python');

/**
 * Provides a cluster to the tests of a file or `describe`: one of {@link shared}, or an own one that is stopped after them. Use the returned
 * object only in tests and hooks. `options` can be a function, if they depend on earlier hooks.
 */
export function clusterForTests(options: TestClusterOptions | (() => TestClusterOptions) = {}): TestCluster {
  needsCluster();
  const isShared = Object.values<unknown>(shared).includes(options);
  const running = new TestCluster();
  beforeAll(async () => {
    const chosen = typeof options === 'function' ? options() : options;
    Object.assign(running, await (isShared ? borrowCluster(chosen) : testCluster(chosen)));
  });
  if (!isShared) afterAll(() => running.stop());
  return running;
}

/** Writes files to `folder`, and creates their folders. */
export async function writeFiles(folder: string, files: Readonly<Record<string, string | Uint8Array>>): Promise<void> {
  for (const [path, content] of Object.entries(files)) {
    await mkdir(dirname(join(folder, path)), { recursive: true });
    await writeFile(join(folder, path), content);
  }
}

export const script = (text: string, filename = 'job.py') => ({ language: 'python', filename, text });

/** Returns a script whose items each wait for `seconds`, without using the CPU. */
export const sleepy = (seconds: number): string =>
  `import time\ndef map(item):\n    time.sleep(${seconds})\n    return item * 2\n`;

export const lines = (count: number, line: (index: number) => unknown): string => {
  let text = '';
  for (let index = 0; index < count; index += 1) text += `${JSON.stringify(line(index))}\n`;
  return text;
};

/** Parses a text with one JSON value on each line. */
export const parseLines = <T = unknown>(text: string): T[] =>
  text
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line) as T);
