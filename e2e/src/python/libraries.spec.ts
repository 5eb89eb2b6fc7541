// @tier release
// The tests of other projects, unchanged, with das_node in place of their pools, and programs that use these projects.
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { pythonClusterForTests, pythons, runChecked } from './pytest.js';

needs('pytest', 'cloudpickle', 'scikit-learn', 'dask', 'cpython-tests');
needs('matplotlib', 'pandas', 'pillow', 'sympy', 'tqdm');

describe("the libraries of Debian's Python", () => {
  const { getEnv, runPytest } = pythonClusterForTests(pythons.debian);

  it("CPython's tests of executors", () => runPytest([`${__dirname}/test_cpython.py`]));

  it('give the answers of a forked pool, with the state that the caller has set', async () => {
    const folder = createTestFolder();
    const words = [pythons.debian, `${__dirname}/corpus/compare.py`, folder, '{}', 'libraries/*.txt'];
    expect(await runChecked(words, folder, getEnv())).toMatch(/^(\d{2}) of \1 programs agree$/m);
  });

  it('joblib 1.2, a grid search and Dask', () =>
    runPytest(['joblib', 'grid_search', 'dask', 'same_warnings'].map((name) => `${__dirname}/test_${name}.py`)));
});
