// Runs Python programs that use the package das_node against a cluster. A pickle contains bytecode, so the nodes get the same interpreter.
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { startProcess } from '../support/command-line.js';
import { addDasToPath } from '../support/das-on-path.js';
import {
  type TestCluster,
  type TestClusterOptions,
  clusterForTests,
  repository,
  userHome,
} from '../support/harness.js';

/** The folder of the package. */
export const sdk = join(repository, 'sdk/python');

export const pyproject = readFileSync(join(sdk, 'pyproject.toml'), 'utf8');

/** The interpreters of the tests. The runner installs them, and sets the variables. */
export const pythons = {
  debian: '/usr/bin/python3',
  oldest: process.env['DAS_TEST_PYTHON_OLDEST'] ?? '$DAS_TEST_PYTHON_OLDEST',
  newest: process.env['DAS_TEST_PYTHON_NEWEST'] ?? '$DAS_TEST_PYTHON_NEWEST',
} as const;

/** Returns the files in `sdk/python/tests` with these topics. */
export const listTests = (...topics: readonly string[]): string[] => topics.map((topic) => `tests/test_${topic}.py`);

/** Time after which a program is interrupted (s). It is shorter than the timeout of a test, so that the test can show the output. */
const programSeconds = 570;

/**
 * Runs a program, and resolves with its standard output.
 * @throws Error with all output if the program fails.
 */
export async function runChecked(words: readonly string[], folder: string, env = process.env): Promise<string> {
  const limited = ['timeout', '--signal=INT', '--kill-after=20', String(programSeconds), ...words];
  const { code, stdout, stderr } = await startProcess(limited, folder, env).ended;
  if (code !== 0) throw new Error(`${words.join(' ')} exited with ${code}\n${stdout}${stderr}`);
  return stdout;
}

/** Resolves with the version of an interpreter, such as `3.9`. */
export const readVersion = (python: string): Promise<string> =>
  runChecked([python, '-c', 'import sys; print(*sys.version_info[:2], sep=".", end="")'], sdk);

/** Runs the tests in `tests/unit`, which pytest does not collect. */
export async function runUnitTests(python: string): Promise<void> {
  const env = { ...process.env, PYTHONPATH: join(sdk, 'src') };
  await runChecked([python, '-B', '-m', 'unittest', 'discover'], join(sdk, 'tests/unit'), env);
}

/** A cluster of two nodes, and an interpreter that finds it. */
interface PythonCluster {
  readonly running: TestCluster;
  /** Returns the variables with which a program finds the cluster and the package. */
  readonly getEnv: () => NodeJS.ProcessEnv;
  /** Runs pytest. Rejects with its report if a test fails or lacks a module, or if it finds no test. */
  readonly runPytest: (words: readonly string[]) => Promise<void>;
}

/** Starts a cluster before the tests of a `describe`, and stops it after them. */
export function pythonClusterForTests(python: string, options: TestClusterOptions = {}): PythonCluster {
  const running = clusterForTests({
    nodes: 2,
    ...options,
    // The programs get a home and `das`, also on a cluster whose jobs run in a sandbox.
    env: { ...userHome, DAS_PYTHON: python, DAS_MEMORY_MB: '8192', ...options.env },
  });
  // The tests write no bytecode into the clone. Without this copy, each of their programs would compile the package.
  const compiled = createTestFolder();
  beforeAll(() => {
    cpSync(join(sdk, 'src'), compiled, { recursive: true });
    return runChecked([python, '-m', 'compileall', '-q', '.'], compiled);
  });
  const getEnv = (): NodeJS.ProcessEnv => ({
    ...process.env,
    PATH: addDasToPath(running.userFolder!),
    HOME: running.userFolder,
    DAS_URL: running.cluster.nodes.flatMap(({ rest }) => rest ?? []).join(','),
    DAS_TOKEN: running.cluster.token,
    DAS_HOME: running.home,
    PYTHONPATH: `${compiled}:${__dirname}`,
    PYTHONDONTWRITEBYTECODE: '1',
  });
  const runPytest: PythonCluster['runPytest'] = async (words) => {
    const flags = ['-q', '-rfEs', '--tb=short', '-p', 'no:cacheprovider', '-o', 'faulthandler_timeout=120'];
    const pytest = [python, '-m', 'pytest', ...flags, `--basetemp=${join(running.home, 'pytest')}`, ...words];
    const report = await runChecked(pytest, sdk, getEnv());
    expect(report).not.toMatch(/^SKIPPED .*(could not import|No module named|not installed)/m);
    process.stdout.write(`${expect.getState().currentTestName}: ${report.trimEnd().split('\n').at(-1)}\n`);
  };
  return { running, getEnv, runPytest };
}
