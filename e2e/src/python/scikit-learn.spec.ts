// @tier release
import { needs } from '@das/testing/run';
import { dasPlugin, pythonClusterForTests, pythons, runChecked } from './pytest.js';

needs('pytest', 'cloudpickle', 'scikit-learn', 'pandas');

describe("the libraries of Debian's Python", () => {
  const { runPytest } = pythonClusterForTests(pythons.debian);

  it("scikit-learn's tests of parallel code", async () => {
    const folder = '/usr/lib/python3/dist-packages/sklearn';
    const pattern = String.raw`def test_\w*(n_jobs|parallel)`;
    const files = await runChecked(['grep', '-rlE', '--include=test_*.py', pattern, folder], folder);
    await runPytest([...dasPlugin, '-k', 'n_jobs or parallel', ...files.trim().split('\n')]);
  });
});
