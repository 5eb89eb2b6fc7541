"""Ordinary Python work on three pools, each with two workers and its defaults.

`python3 cases.py RUNS [CASE...]` prints a line of JSON for each case, with the times of each pool (s).
"""

import json
import sys
import time
from concurrent.futures import ProcessPoolExecutor

import numpy
import pandas
from joblib.externals import loky

import das_node

WORKERS = 2
POOLS = {'das': das_node.Executor, 'standard': ProcessPoolExecutor, 'loky': loky.ProcessPoolExecutor}


def burn(ms):
    end = time.thread_time() + ms / 1000
    while time.thread_time() < end:
        pass
    return ms


def make_array(value):
    return numpy.full(1_000_000, value, dtype=float)


def add_up(array):
    return float(array.sum())


def describe(frame):
    return float(frame.describe().sum().sum())


TABLE = pandas.DataFrame(numpy.random.default_rng(1).random((1_000_000, 5)))
CASES = {
    'one-call': lambda pool: pool.submit(burn, 0).result(),
    'map-0.1ms': lambda pool: sum(pool.map(burn, [0.1] * 40_000)),
    'map-10ms': lambda pool: sum(pool.map(burn, [10] * 600)),
    'submit-10ms': lambda pool: sum(future.result() for future in [pool.submit(burn, 10) for _ in range(600)]),
    'rounds': lambda pool: [sum(pool.map(burn, [10] * 10)) for _ in range(50)],
    'arrays-out': lambda pool: sum(array[0] for array in pool.map(make_array, range(50))),
    'arrays-in': lambda pool: sum(pool.map(add_up, map(make_array, range(50)))),
    'frames': lambda pool: sum(pool.map(describe, (part for _, part in TABLE.groupby(TABLE.index // 5_000)))),
}


def measure(case, runs):
    """Runs a case on the pools in turn. A time includes the start and the end of its pool. Exits if the results differ."""
    seconds = {name: [] for name in POOLS}
    results = []
    for name in list(POOLS) * runs:
        began = time.perf_counter()
        with POOLS[name](WORKERS) as pool:
            results.append(CASES[case](pool))
        seconds[name].append(round(time.perf_counter() - began, 3))
    if any(result != results[0] for result in results):
        sys.exit(f'the pools have different results for {case}: {results}')
    return seconds


def main(runs, *cases):
    if unknown := [case for case in cases if case not in CASES]:
        sys.exit(f'there is no case {unknown[0]}; choose from {", ".join(CASES)}')
    for case in cases or CASES:
        print(json.dumps({'name': case, 'seconds': measure(case, int(runs))}), flush=True)


if __name__ == '__main__':
    main(*sys.argv[1:])
