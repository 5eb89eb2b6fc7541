"""Measures one workload with one product, and prints the times as JSON (ms). Arguments: product, slots, rounds, workload, size."""
import json
import multiprocessing
import sys
import time
from concurrent.futures import ProcessPoolExecutor
from contextlib import contextmanager, nullcontext
from functools import partial

import joblib

PRODUCT, SLOTS, ROUNDS, WORKLOAD, SIZE = sys.argv[1], int(sys.argv[2]), int(sys.argv[3]), sys.argv[4], int(sys.argv[5])


def echo(value):
    return value


def compute(seconds, value):
    """Uses the processor for this time. The wall clock would count the time in which other processes have it."""
    end = time.thread_time() + seconds
    while time.thread_time() < end:
        pass
    return value


def read_last(array):
    return float(array[-1])


@contextmanager
def open_dask():
    from distributed import Client

    with Client(n_workers=SLOTS, threads_per_worker=1, dashboard_address=None) as client:
        yield client


@contextmanager
def open_pool():
    """Yields `submit` and `map` of the product. Each `map` uses batches, as the documentation of its product recommends."""
    if PRODUCT == 'das':
        from das_node import Cluster

        with Cluster(sandbox=False) as cluster:
            yield cluster.submit, cluster.map
    elif PRODUCT == 'dask':
        import dask.bag

        with open_dask() as client:
            yield partial(client.submit, pure=False), lambda fn, items: dask.bag.from_sequence(items, npartitions=16 * SLOTS).map(fn).compute()
    elif PRODUCT == 'multiprocessing':
        with multiprocessing.Pool(SLOTS) as pool:
            yield None, pool.map
    else:
        from joblib.externals import loky

        with (loky.ProcessPoolExecutor if PRODUCT == 'loky' else ProcessPoolExecutor)(SLOTS) as pool:
            yield pool.submit, partial(pool.map, chunksize=max(1, SIZE // (16 * SLOTS)))


@contextmanager
def open_backend():
    options = {}
    if PRODUCT == 'das':
        import das_node.joblib

        options['cluster'] = das_node.Cluster(sandbox=False)
    with open_dask() if PRODUCT == 'dask' else nullcontext(), joblib.parallel_backend(PRODUCT, n_jobs=SLOTS, **options):
        yield


def measure(work, expected, rounds=ROUNDS):
    """Returns the time of each round. An additional first round starts the workers, and does not count."""
    times = []
    for _ in range(rounds + 1):
        start = time.perf_counter()
        result = work()
        times.append((time.perf_counter() - start) * 1000)
        assert result == expected, 'the result is wrong'
    return times[1:]


def measure_latency():
    with open_pool() as (submit, _):
        return measure(lambda: submit(echo, 1).result(), 1, 2 * SIZE)[SIZE:]


def measure_submit():
    with open_pool() as (submit, _):
        return measure(lambda: [future.result() for future in [submit(echo, n) for n in range(SIZE)]], list(range(SIZE)))


def measure_map(function=echo):
    with open_pool() as (_, map_all):
        return measure(lambda: list(map_all(function, range(SIZE))), list(range(SIZE)))


def measure_short():
    return measure_map(partial(compute, 0.0001))


def measure_long():
    return measure_map(partial(compute, 0.001))


def measure_arrays():
    """Sends ten different arrays, one to each call. They change in each round, so that no product can reuse a copy."""
    import numpy

    arrays = [numpy.full(SIZE * 125_000, 1000.0 * number) for number in range(10)]

    def work():
        for array in arrays:
            array[-1] += 1
        return list(map_all(read_last, arrays)) == [array[-1] for array in arrays]

    with open_pool() as (_, map_all):
        return measure(work, True)


def measure_loop():
    with open_backend():
        return measure(lambda: joblib.Parallel()(joblib.delayed(echo)(n) for n in range(SIZE)), list(range(SIZE)))


def measure_grid():
    import numpy
    from sklearn.datasets import load_digits
    from sklearn.model_selection import GridSearchCV
    from sklearn.svm import SVC

    X, y = load_digits(return_X_y=True)
    search = GridSearchCV(SVC(), {'gamma': numpy.geomspace(1e-4, 3e-3, SIZE)}, cv=5, refit=False)
    with open_backend():
        return measure(lambda: search.fit(X, y).best_score_ > 0.9, True)


def measure_shared():
    """Sends an array to 20 calls. It changes in each round, so that no product can reuse an earlier copy."""
    import numpy

    array = numpy.zeros(SIZE * 125_000)

    def work():
        array[:] += 1
        sums = joblib.Parallel()(joblib.delayed(numpy.sum)(array) for _ in range(20))
        return set(sums) == {array[0] * len(array)}

    with open_backend():
        return measure(work, True)


if __name__ == '__main__':
    print(json.dumps(globals()[f'measure_{WORKLOAD}']()))
