// @tier release
import { needs } from '@das/testing/run';
import { compareCorpus } from './corpus/compare.js';
import { pythonClusterForTests, pythons } from './pytest.js';

needs('pytest', 'cloudpickle', 'scikit-learn', 'dask');
needs('matplotlib', 'pandas', 'pillow', 'sympy', 'tqdm');

describe("the libraries of Debian's Python", () => {
  const { getEnv, runPytest } = pythonClusterForTests(pythons.debian);

  it('give the answers of a forked pool, with the state that the caller has set', () =>
    compareCorpus(getEnv(), '{}', 'libraries/*.txt'));

  it('joblib 1.2, a grid search and Dask', () =>
    runPytest(['joblib', 'grid_search', 'dask', 'same_warnings'].map((name) => `${__dirname}/test_${name}.py`)));
});
