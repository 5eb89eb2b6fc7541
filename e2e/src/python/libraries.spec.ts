// @tier slice
// The tests of other projects, unchanged, with das_node in place of their pools.
import { needs } from '@das/testing/run';
import { pythonClusterForTests, pythons } from './pytest.js';

needs('pytest', 'cloudpickle', 'scikit-learn', 'dask', 'cpython-tests');

describe("the libraries of Debian's Python", () => {
  const { runPytest } = pythonClusterForTests(pythons.debian);

  it("CPython's tests of executors", () => runPytest([`${__dirname}/test_cpython.py`]));

  it('joblib 1.2, a grid search and Dask', () =>
    runPytest(['joblib', 'grid_search', 'dask', 'same_warnings'].map((name) => `${__dirname}/test_${name}.py`)));
});
