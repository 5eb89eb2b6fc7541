"""The options of a job as keywords."""

import os
import threading
import time
from functools import partial

import pytest
from helpers import SHORT_LIMIT, TIMEOUT

from das_node import CallTimeout, Cluster, Executor, Refused, worker


def test_calls_of_one_worker_overlap_with_large_values_and_one_initializer(cluster):
    def prepare():
        time.sleep(0.05)
        threading.barriers = [*getattr(threading, 'barriers', []), threading.Barrier(4)]

    def meet(data, count):
        [barrier] = threading.barriers
        barrier.wait(TIMEOUT)
        return data * count

    data, counts = bytes(100_000), range(20, 24)
    with Executor(1, cluster=cluster, initializer=prepare, items_per_slot=4) as executor:
        assert list(executor.map(partial(meet, data), counts, timeout=TIMEOUT)) == [data * count for count in counts]


def test_a_sandbox_has_the_time_zone_and_the_locale_of_its_caller(monkeypatch):
    monkeypatch.setenv('TZ', 'America/Chicago')
    monkeypatch.setenv('LC_PAPER', 'sv_SE.UTF-8')
    with Cluster(sandbox=True) as cluster:
        read = cluster.submit(lambda: (time.localtime(0).tm_hour, os.environ['LC_PAPER']))
        assert read.result(TIMEOUT) == (18, 'sv_SE.UTF-8')


def test_the_cluster_retries_an_exception_unless_it_is_final(cluster):
    def fail(attempts):
        if attempts == 0:
            raise worker.Fail(worker.attempt)
        return worker.attempt if worker.attempt > attempts else {}[worker.attempt]

    results = cluster.map(fail, [2, 3, 0], retries=2, retry_delay=0.01, rate='100/s', errors='return', timeout=TIMEOUT)
    success, failure, final = results
    assert (success, repr(failure)) == (3, 'KeyError(3)') and str(final).endswith('1')
    # The next map does not inherit the keywords with the workers.
    assert repr(next(cluster.map(fail, [1], errors='return', timeout=TIMEOUT))) == 'KeyError(1)'


def test_only_the_slow_call_exceeds_its_time_limit(cluster):
    slow, quick = cluster.map(
        time.sleep, [3600, 0], call_timeout=SHORT_LIMIT, retries=0, errors='return', timeout=TIMEOUT
    )
    assert (type(slow), quick) == (CallTimeout, None)


def test_wrong_keywords_are_refused(cluster):
    with pytest.raises(TypeError, match='chunksize'):
        cluster.map(abs, [1], chunksize=1)
    with pytest.raises(Refused, match='rate'):
        list(cluster.map(abs, [1], rate='fast'))


def test_a_call_fails_if_a_later_one_in_its_process_has_changed_its_global_variables(run_python):
    program = f"""
        import threading
        from das_node import Executor
        def prepare():
            threading.began, threading.barrier = threading.Event(), threading.Barrier(2)
        def read():
            threading.began.set()
            threading.barrier.wait({TIMEOUT})
            return step
        class Late:
            def __reduce__(self):
                return lambda: threading.began.wait({TIMEOUT}), ()
        pool = Executor(1, initializer=prepare, items_per_slot=2, items_per_part=2)
        with pool:
            pool.submit(int).result()
            # Only the calls of one request overlap.
            with pool._pool._lock:
                step = 1
                first = pool.submit(read)
                step = 2
                second = pool.submit(lambda _, function: function(), Late(), read)
            print('global variables of a later one' in str(first.exception()), second.result())
    """
    assert run_python(program) == ['True 2']
