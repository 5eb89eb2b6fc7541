// @tier slice
import { needs } from '@das/testing/run';
import { dasPlugin, pythonClusterForTests, pythons } from './pytest.js';

needs('python-newest');

describe('the newest joblib', () => {
  const { runPytest } = pythonClusterForTests(pythons.newest);

  it('works with the backend', () => runPytest([`${__dirname}/test_joblib.py`]));

  it('passes its own tests', () => runPytest([...dasPlugin, '--pyargs', 'joblib.test.test_parallel']));
});
