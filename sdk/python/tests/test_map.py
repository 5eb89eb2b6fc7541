import itertools
import os
import time
from concurrent.futures import CancelledError, TimeoutError

import pytest
from helpers import TIMEOUT, create_name, hold, is_held, pass_gate, wait_until

from das_node import worker

PROGRAM = """
from das_node import Cluster
offset = 1
def square(x):
    return x * x + offset

exec('def cube(x): return x ** 3')
cluster = Cluster()
print(list(cluster.map(square, range(10_000))) == [x * x + 1 for x in range(10_000)], *cluster.map(cube, [2]))
"""


@pytest.mark.parametrize('arguments', [[], ['-i'], ['-']], ids=['script', 'interactive', 'standard input'])
def test_functions_need_no_source(run_python, arguments):
    assert run_python(PROGRAM, *arguments) == ['True 8']


def test_an_endless_input_is_read_a_limited_distance_ahead(cluster):
    numbers = itertools.count()
    assert list(itertools.islice(cluster.map(abs, numbers), 12_000)) == list(range(12_000))
    assert next(numbers) <= 22_000


def test_large_items_are_read_8_mib_ahead(cluster):
    numbers = itertools.count()
    assert next(cluster.map(len, (bytes(50_000) for _ in numbers))) == 50_000
    assert next(numbers) * 50_000 <= 8 * 2**20


def test_several_iterables_and_empty_input(cluster):
    assert list(cluster.map(pow, [2, 3, 4], itertools.repeat(2))) == [4, 9, 16]
    empty = cluster.map(abs, [])
    assert (list(empty), empty.job, empty.total) == ([], '', 0)


def test_errors_take_the_place_of_results(cluster):
    results = cluster.map(lambda x: 1 / x, [1, 0, 2], errors='return')
    assert [type(result) for result in results] == [float, ZeroDivisionError, float]
    assert repr(results).startswith('<Results: 3 of 3 done, 1 failed')
    assert '<th>remaining</th><td>0</td>' in results._repr_html_()


def test_stop_iteration_of_a_call_does_not_end_the_results_silently(cluster):
    with pytest.raises(RuntimeError, match='StopIteration'):
        list(cluster.map(next, [iter([])]))


def test_retries_and_logs(cluster):
    def fail(name):
        print(name)
        raise ValueError(name)

    list(cluster.map(print, ['earlier']))
    results = cluster.map(fail, ['again'], retries=2, errors='return')
    assert isinstance(next(results), ValueError)
    wait_until(lambda: results.logs().count('again') == 3)
    assert 'earlier' not in results.logs()


def test_unordered_results_do_not_wait_for_a_slow_call(cluster):
    results = cluster.map(lambda x: x or time.sleep(3600), range(20), ordered=False, timeout=TIMEOUT)
    assert sorted(itertools.islice(results, 19)) == list(range(1, 20))
    results.cancel()


def test_cancel_stops_only_the_calls_of_its_map(cluster):
    running, gate = create_name(), create_name()
    with worker.lock(gate, ttl=TIMEOUT):
        future, other, results = (
            cluster.submit(pass_gate, gate),
            cluster.map(pass_gate, [gate]),
            cluster.map(hold, [running]),
        )
        wait_until(lambda: is_held(running))
        results.cancel()
        wait_until(lambda: not is_held(running))
    assert (future.result(TIMEOUT), list(other)) == (gate, [gate])
    with pytest.raises(CancelledError):
        next(results)


def test_the_next_map_does_not_share_a_session_with_cancelled_calls(cluster):
    name = create_name()
    results = cluster.map(hold, [name])
    wait_until(lambda: is_held(name))
    results.cancel()
    assert list(cluster.map(pass_gate, [name], timeout=TIMEOUT)) == [name]


def test_timeout(cluster):
    with pytest.raises(TimeoutError):
        next(cluster.map(hold, [create_name()], timeout=0.1))


def test_the_next_map_reuses_the_session(cluster):
    first = cluster.map(lambda _: os.getpid(), [0])
    list(first)
    second = cluster.map(abs, [0])
    assert (list(second), second.job) == ([0], first.job)


def test_progress_bar(cluster, capsys):
    list(cluster.map(abs, range(3)))
    assert capsys.readouterr().err == ''
    list(cluster.map(abs, range(3), progress=True))
    assert '3/3' in capsys.readouterr().err
