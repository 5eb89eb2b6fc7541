"""Chunks and shared arrays only save time. These tests show that they are used, and that they change no answer."""

import importlib
import os
import time
from concurrent.futures import ProcessPoolExecutor
from contextlib import suppress

import pytest
from helpers import wait_until

from das_node import Executor, WorkerCrashed
from das_node._client.pools import chunks
from das_node._transfer.shared_arrays import SharedArrays

COUNT = 6_000


@pytest.fixture(autouse=True)
def wait_for_probes(monkeypatch):
    """A worker that starts slowly must not decide whether there are chunks."""
    monkeypatch.setattr(chunks, 'PROBE_PATIENCE', 3600)


@pytest.fixture
def numpy():
    return importlib.import_module('numpy')


def count_items(results):
    return sum(map(len, results._tally.items.values()))


def list_shared():
    """Returns the descriptors that hold shared memory. An arena stays open while it is empty."""
    paths = []
    for name in os.listdir('/proc/self/fd'):
        path = f'/proc/self/fd/{name}'
        with suppress(FileNotFoundError):
            if 'memfd:das-' in os.readlink(path) and os.stat(path).st_blocks:
                paths.append(path)
    return paths


def vary(number):
    if number % 997 == 0:
        raise KeyError(number)
    return (None, number, 10**number if number < 999 else 0.5, str(number), [number], '!~*#')[number % 6]


def try_vary(number):
    try:
        return vary(number)
    except KeyError as error:
        return error


def sum_and_change(array):
    array[0] += 1
    return float(array.sum())


@pytest.mark.parametrize('ordered', [True, False])
def test_short_calls_share_items_and_give_the_outcomes_of_a_loop(cluster, ordered):
    results = cluster.map(vary, range(COUNT), errors='return', ordered=ordered)
    outcomes, expected = list(map(repr, results)), [repr(try_vary(number)) for number in range(COUNT)]
    assert outcomes == expected if ordered else sorted(outcomes) == sorted(expected)
    assert (results.done, results.failed) == (COUNT, 7)
    assert count_items(results) < COUNT / 2


def test_an_exception_in_a_chunk_names_its_item(cluster):
    with pytest.raises(ZeroDivisionError) as raised:
        list(cluster.map(lambda number: 1 // (number - 4321), range(COUNT)))
    assert 'Item 4321 ' in str(raised.value.__cause__)


def test_only_the_call_that_ends_its_process_fails(cluster):
    outcomes = list(cluster.map(lambda n: os._exit(3) if n == 1290 else n, range(1300), errors='return'))
    assert isinstance(outcomes.pop(1290), WorkerCrashed)
    assert outcomes == [number for number in range(1300) if number != 1290]


def test_a_chunk_returns_its_rest_after_a_slow_call(cluster):
    slow = range(1290, 1300)
    results = cluster.map(lambda n: time.sleep(0.06) if n in slow else n, range(1300))
    assert list(results) == [None if number in slow else number for number in range(1300)]
    assert count_items(results) >= 256 + len(slow)


def test_a_call_has_its_own_item_if_an_option_applies_to_each_call(cluster):
    results = cluster.map(abs, range(1_000), call_timeout=60)
    assert list(results) == list(range(1_000))
    assert count_items(results) == 1_000


def test_calls_share_no_list_even_if_they_follow_chunks(cluster):
    rows = [*range(1_500), *[[]] * 500]
    with Executor(cluster=cluster) as executor:
        lengths = list(executor.map(lambda row: row.append(1) or len(row) if row == [] else row, rows))
    assert lengths == [*range(1_500), *[1] * 500]


def test_an_array_keeps_its_content_from_the_submission(cluster, numpy):
    def run(executor):
        array, futures = numpy.zeros(100_000), []
        for step in range(6):
            array[-1] = step // 2
            futures.append(executor.submit(sum_and_change, array.copy() if executor is not cluster else array))
        return [future.result() for future in futures], array[0]

    with ProcessPoolExecutor(1) as pool:
        assert run(cluster) == run(pool)
    wait_until(lambda: not list_shared())


def test_a_worker_that_cannot_open_the_memory_gets_the_array_from_the_cluster(run_python):
    program = """
        import os, numpy
        from das_node import Cluster
        from das_node._transfer import shared_memory

        class Elsewhere:
            getpid = staticmethod(lambda: 1)
            __getattr__ = staticmethod(lambda name: getattr(os, name))

        shared_memory.os = Elsewhere()
        print(*Cluster().map(numpy.sum, [numpy.full(100_000, number) for number in range(4)]))
    """
    assert run_python(program) == ['0 100000 200000 300000']


def test_calls_use_one_copy_of_an_array_until_it_changes(numpy):
    arrays, data = SharedArrays(), numpy.zeros(1001, numpy.uint8)
    first = arrays.share(data, memoryview(data), time.monotonic())
    assert arrays.share(data, memoryview(data), time.monotonic()) is first
    data[-1] = 1
    second = arrays.share(data, memoryview(data), time.monotonic())
    assert first.read()[-1] == 0
    assert second.read()[-1] == 1


def test_slow_calls_are_all_sent_before_the_first_one_ends(cluster, monkeypatch):
    monkeypatch.setattr(chunks, 'PROBE_PATIENCE', 0.01)
    results = cluster.map(time.sleep, [3600] * 2_500)
    wait_until(lambda: count_items(results) == 2_500)
    results.cancel()
