// @tier release
import { needs } from '@das/testing/run';
import { listTests, pyproject, pythonClusterForTests, pythons, readVersion, runUnitTests } from './pytest.js';

needs('python-oldest');

describe('das_node on the oldest Python', () => {
  const { runPytest } = pythonClusterForTests(pythons.oldest, { slots: 3 });
  it('is the oldest version that the package accepts', async () =>
    expect(pyproject).toContain(`requires-python = ">=${await readVersion(pythons.oldest)}"`));
  // This interpreter has no optional module, so it also shows that the client works without them.
  it('passes its tests', () =>
    runPytest([...listTests('failures', 'map', 'start', 'values', 'visible'), '-k', 'not array and not progress_bar']));
  it('passes the tests that need no cluster', () => runUnitTests(pythons.oldest));
});
