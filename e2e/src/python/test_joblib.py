"""The backend `das`. These tests run with the oldest and the newest joblib."""
import multiprocessing
import os
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import cloudpickle
import das_node.joblib  # noqa: F401
import joblib
import numpy
import pytest
from das_node import Cluster
from joblib import Parallel, delayed

cloudpickle.register_pickle_by_value(sys.modules[__name__])
use_backend = getattr(joblib, 'parallel_config', joblib.parallel_backend)


@pytest.fixture(autouse=True)
def backend():
    with use_backend('das'):
        yield


def get_job(_=None):
    import das

    return das.job


def test_results_keep_their_order():
    assert Parallel(n_jobs=-1)(delayed(pow)(n, 2) for n in range(500)) == [n * n for n in range(500)]


def test_negative_n_jobs_count_from_the_slots():
    slots = Cluster().slots
    assert [joblib.effective_n_jobs(n) for n in (-1, -2, -1000, 1000)] == [slots, slots - 1, 1, 1000]
    with pytest.raises(ValueError, match='n_jobs'):
        joblib.effective_n_jobs(0)


def test_one_job_runs_in_the_client():
    assert Parallel(n_jobs=1)([delayed(os.getpid)()]) == [os.getpid()]


def test_n_jobs_limits_the_calls_that_run_together():
    def sleep():
        start = time.time()
        time.sleep(0.3)
        return start, time.time()

    spans = Parallel(n_jobs=2, pre_dispatch='all')(delayed(sleep)() for _ in range(6))
    assert max(sum(start <= moment < end for start, end in spans) for moment, _ in spans) <= 2


def test_the_session_outlives_the_call():
    first = Parallel(n_jobs=-1)([delayed(get_job)()])
    with use_backend('das'):
        assert Parallel(n_jobs=2)([delayed(get_job)()]) == first


def test_an_exception_keeps_its_type_and_the_next_call_works():
    with pytest.raises(ZeroDivisionError):
        Parallel(n_jobs=-1)(delayed(divmod)(1, n) for n in range(20))
    # This loop has one call. With any backend, joblib passes the undispatched batches of a failed loop to the next one.
    with Parallel(n_jobs=-1) as parallel:
        with pytest.raises(ZeroDivisionError):
            parallel([delayed(divmod)(1, 0)])
        assert parallel([delayed(abs)(-1)]) == [1]


def test_a_timeout_cancels_the_running_calls_of_only_this_loop():
    def sleep_in_other_loop():
        with use_backend('das'):
            return Parallel(n_jobs=2)([delayed(time.sleep)(2)])

    with Cluster() as cluster, ThreadPoolExecutor() as threads:
        with Parallel(n_jobs=2) as parallel:
            [job] = parallel([delayed(get_job)()])
            other = threads.submit(sleep_in_other_loop)
            parallel.timeout = 0.5
            with pytest.raises(multiprocessing.TimeoutError):
                parallel([delayed(time.sleep)(600)])
        assert other.result() == [None]
        while cluster.job(job).state == 'running':
            time.sleep(0.05)


def test_a_nested_loop_runs_in_the_thread_of_its_worker():
    def list_threads():
        from threading import get_ident

        def identify():
            return os.getpid(), get_ident()

        return {identify(), *Parallel(n_jobs=4)(delayed(identify)() for _ in range(8))}

    assert len(Parallel(n_jobs=-1)([delayed(list_threads)()])[0]) == 1


@pytest.mark.parametrize(('threads', 'expected'), [(None, '1'), (3, '3')])
def test_the_number_of_inner_threads(threads, expected):
    with use_backend('das', inner_max_num_threads=threads):
        assert Parallel(n_jobs=-1)([delayed(os.getenv)('OMP_NUM_THREADS')]) == [expected]


def test_a_given_cluster_provides_the_options():
    with Cluster(env={'FLAVOR': 'plum'}) as cluster, use_backend('das', cluster=cluster):
        assert Parallel(n_jobs=-1)([delayed(os.getenv)('FLAVOR')]) == ['plum']


def test_later_batches_have_the_context_variables_of_the_loop(tmp_path, monkeypatch):
    (tmp_path / 'tenants.py').write_text('import contextvars\nname = contextvars.ContextVar("name", default="public")')
    monkeypatch.syspath_prepend(tmp_path)
    name = __import__('tenants').name
    token = name.set('acme')
    try:
        read = delayed(lambda: __import__('tenants').name.get())
        assert Parallel(n_jobs=2, batch_size=1)(read() for _ in range(12)) == ['acme'] * 12
    finally:
        name.reset(token)


def test_shared_memory_stays_in_the_client():
    seen = []
    Parallel(n_jobs=2, require='sharedmem')(delayed(seen.append)(n) for n in range(3))
    assert sorted(seen) == [0, 1, 2]


def test_each_call_gets_the_current_array_and_may_change_it():
    def increment(array):
        array += 1
        return array.sum()

    array = numpy.zeros(100_000)
    for expected in (100_000, 200_000):
        assert set(Parallel(n_jobs=-1)(delayed(increment)(array) for _ in range(12))) == {expected}
        array += 1


@pytest.mark.parametrize('size', [4, 100_000])
def test_calls_write_to_a_memmap_as_with_loky(tmp_path, size):
    def write(output, position):
        output[position] = position + 1

    output = numpy.memmap(tmp_path / 'output', float, 'w+', shape=size)
    Parallel(n_jobs=2)(delayed(write)(output, position) for position in range(4))
    assert list(output[:4]) == [1, 2, 3, 4]


def test_a_write_to_a_large_array_fails_as_with_loky():
    with pytest.raises(ValueError, match='read-only'):
        Parallel(n_jobs=2)(delayed(numpy.ndarray.fill)(array, 1) for array in [numpy.zeros(200_000)] * 2)
