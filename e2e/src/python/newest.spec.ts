// @tier release
import { globSync } from 'node:fs';
import { needs } from '@das/testing/run';
import { pyproject, pythonClusterForTests, pythons, readVersion, runChecked, runUnitTests, sdk } from './pytest.js';

needs('python-newest');

/** Together they would exceed the time limit of a program. `workspace.spec.ts` runs the excluded file. */
const files = globSync('tests/test_*.py', { cwd: sdk, exclude: ['tests/test_workspace.py'] });

describe('das_node on the newest Python', () => {
  const { runPytest } = pythonClusterForTests(pythons.newest, { slots: 3 });
  it('is the newest version that the package declares', async () =>
    expect(await readVersion(pythons.newest)).toBe(pyproject.match(/(?<=Python :: )3\.\d+/g)?.at(-1)));
  it.each(files)('passes %s', (file) => runPytest([file]));
  it('works with the newest joblib', () => runPytest([`${__dirname}/test_joblib.py`]));
  it('passes the tests that need no cluster', () => runUnitTests(pythons.newest));
});

describe('the types of das_node', () => {
  needs('mypy');
  it('pass mypy --strict', async () => {
    await runChecked(['mypy', '--strict', '--cache-dir=/dev/null', 'src'], sdk);
  });
});
