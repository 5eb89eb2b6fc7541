"""Libraries that use the cluster give the results and the warnings of a local run."""
import asyncio
import warnings
from concurrent.futures import ThreadPoolExecutor

import das_node.joblib  # noqa: F401
import dask
import numpy
import pytest
from das_node import Executor
from joblib import parallel_backend
from sklearn.datasets import load_iris
from sklearn.exceptions import ConvergenceWarning
from sklearn.linear_model import LogisticRegression
from sklearn.model_selection import GridSearchCV


@pytest.fixture(scope='module')
def executor():
    with Executor(2) as executor:
        yield executor


def observe(run, where, action):
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter(action)
        # The garbage collector can find the leftovers of other tests at any time.
        warnings.simplefilter('ignore', ResourceWarning)
        # A busy machine makes an item slow, and the cluster then reports its speculative attempt.
        warnings.filterwarnings('ignore', '.*so it also starts on')
        result = run(where)
    return result, sorted((str(one.message), one.category.__name__, one.filename, one.lineno) for one in caught)


def search(backend):
    with parallel_backend(backend):
        grid = GridSearchCV(LogisticRegression(max_iter=2), {'C': [0.1, 1, 10]}, cv=2, n_jobs=2, refit=False)
        return grid.fit(*load_iris(return_X_y=True)).cv_results_['mean_test_score'].tolist()


# A sandbox cannot import this module, and a lambda is pickled by value.
take_logarithm = lambda n: float(numpy.log(n))  # noqa: E731


def run_in_loop(executor):
    async def gather():
        loop = asyncio.get_running_loop()
        return await asyncio.gather(*(loop.run_in_executor(executor, take_logarithm, n) for n in (0, 1, 0, 2)))

    return asyncio.run(gather())


def run_graph(executor):
    return dask.compute([dask.delayed(take_logarithm)(n) for n in (0, 1, 0, 2)], scheduler=executor)


def test_a_grid_search_does_not_converge():
    local = observe(search, 'sequential', 'always')
    assert [kind for _, kind, *_ in local[1]].count(ConvergenceWarning.__name__) == 6
    assert observe(search, 'das', 'always') == local


@pytest.mark.parametrize(('action', 'count'), [('default', 1), ('always', 2)])
@pytest.mark.parametrize('run', [run_in_loop, run_graph])
def test_asyncio_and_dask(executor, run, action, count):
    with ThreadPoolExecutor(1) as thread:
        local = observe(run, thread, action)
        assert [kind for _, kind, *_ in local[1]].count('RuntimeWarning') == count
        assert observe(run, executor, action) == local
