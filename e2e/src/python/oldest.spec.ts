// @tier slice
import { needs } from '@das/testing/run';
import { pythonClusterForTests, pythons, runUnitTests, withoutInPlace } from './pytest.js';

needs('python-oldest');

describe('das_node on the oldest Python', () => {
  const { runPytest } = pythonClusterForTests(pythons.oldest, { slots: 3 });
  // This interpreter has no optional module, so it also shows that the client works without them.
  it('passes its tests', () => runPytest(['tests', ...withoutInPlace, '-k', 'not array and not progress_bar']));
  it('passes the tests that need no cluster', () => runUnitTests(pythons.oldest));
});
