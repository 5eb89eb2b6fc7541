// @tier release
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { needs } from '@das/testing/run';
import { dasPlugin, pythonClusterForTests, pythons } from './pytest.js';

needs('python-newest');

describe('the newest joblib', () => {
  const { running, runPytest } = pythonClusterForTests(pythons.newest);

  it('works with the backend', () => runPytest([`${__dirname}/test_joblib.py`]));

  it('passes its own tests', () => {
    // One test starts `multiprocessing` in workers. They are killed at the end of their job, so its temporary folders remain.
    const TMPDIR = mkdtempSync(join(running.home, 't'));
    return runPytest([...dasPlugin, '--pyargs', 'joblib.test.test_parallel'], { TMPDIR });
  });
});
