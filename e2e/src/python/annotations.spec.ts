// @tier release
import { needs } from '@das/testing/run';
import { listTests, pythonClusterForTests } from './pytest.js';

needs('python-3-14');

describe('das_node on the first Python that computes annotations on demand', () => {
  const { runPytest } = pythonClusterForTests(process.env['DAS_TEST_PYTHON_3_14'] ?? '$DAS_TEST_PYTHON_3_14');
  it('sends them', () => runPytest(listTests('annotations')));
});
