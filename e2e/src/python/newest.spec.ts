// @tier slice
import { needs } from '@das/testing/run';
import { pythonClusterForTests, pythons, runChecked, runUnitTests, sdk, withoutInPlace } from './pytest.js';

needs('python-newest');

describe('das_node on the newest Python', () => {
  const { runPytest } = pythonClusterForTests(pythons.newest, { slots: 3 });
  it('passes its tests', () => runPytest(['tests', ...withoutInPlace]));
  it('passes the tests that need no cluster', () => runUnitTests(pythons.newest));
});

describe('the types of das_node', () => {
  it('pass mypy --strict', async () => {
    await runChecked([pythons.newest, '-m', 'mypy', '--strict', '--cache-dir=/dev/null', 'src'], sdk);
  });
});
