"""GridSearchCV over a large array. bench/python.mjs measures larger ones."""
import sys

import cloudpickle
import das_node.joblib  # noqa: F401
import numpy
from joblib import parallel_backend
from sklearn.base import BaseEstimator
from sklearn.model_selection import GridSearchCV

cloudpickle.register_pickle_by_value(sys.modules[__name__])
MEGABYTES, CANDIDATES = 10, 12
NODES = 2

X = numpy.random.default_rng(0).normal(size=(MEGABYTES * 1250, 100))
y = X[:, 0] > 0.5


class Threshold(BaseEstimator):
    """Predicts from the first column."""

    def __init__(self, limit=0):
        self.limit = limit

    def fit(self, X, y):
        return self

    def score(self, X, y):
        return numpy.mean((X[:, 0] > self.limit) == y)


def search(backend, **options):
    grid = {'limit': numpy.linspace(0, 1, CANDIDATES)}
    with parallel_backend(backend):
        return GridSearchCV(Threshold(), grid, refit=False, error_score='raise', **options).fit(X, y).cv_results_


def test_the_scores_are_those_of_loky():
    ours, theirs = (search(backend, cv=2, n_jobs=2)['mean_test_score'] for backend in ('das', 'loky'))
    assert len(set(theirs)) == CANDIDATES
    assert ours.tolist() == theirs.tolist()


def find_inode(estimator, X, y):
    """Returns the inode of the file that the memory of `X` maps, or 0 if the memory is a copy."""
    with open('/proc/self/maps') as maps:
        for addresses, _, _, _, inode, *_ in map(str.split, maps):
            start, end = (int(address, 16) for address in addresses.split('-'))
            if start <= X.ctypes.data < end:
                return int(inode)


def test_each_node_has_one_copy():
    # Unlike a list of rows, a slice gives the estimator the mapped array itself.
    everything = [(slice(None), slice(None))]
    scoring = {'inode': find_inode, 'sum': lambda estimator, X, y: X.sum()}
    results = search('das', cv=everything, n_jobs=-1, scoring=scoring)
    inodes = set(results['mean_test_inode'])
    assert 0 not in inodes
    assert len(inodes) <= NODES
    assert set(results['mean_test_sum']) == {X.sum()}
