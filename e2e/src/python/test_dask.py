"""Dask accepts the executor as its scheduler."""
import os

import dask
import dask.bag
import pytest
from das_node import Cluster, Executor


@pytest.fixture(scope='module')
def executor():
    with Cluster() as cluster:
        yield Executor(cluster=cluster)


def test_a_graph_has_the_result_of_the_synchronous_scheduler(executor):
    level = [dask.delayed(pow)(n, 2) for n in range(32)]
    while len(level) > 1:
        level = [dask.delayed(lambda a, b: 2 * a - b)(a, b) for a, b in zip(level[::2], level[1::2])]
    counts = dask.bag.from_sequence(range(1000), npartitions=8).map(lambda n: n % 7).frequencies()
    assert dask.compute(level, counts, scheduler=executor) == dask.compute(level, counts, scheduler='synchronous')


def test_tasks_run_in_workers(executor):
    assert dask.delayed(lambda: 'DAS_WORKER' in os.environ)().compute(scheduler=executor)


def test_the_exception_of_a_task_keeps_its_type(executor):
    with pytest.raises(ZeroDivisionError):
        dask.delayed(divmod)(1, 0).compute(scheduler=executor)
