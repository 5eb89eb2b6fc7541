"""Results and medium arguments pass through shared memory. The policy `sandbox` must be off."""

import glob
import multiprocessing
import os
import resource
import signal
import subprocess
import sys
from concurrent.futures import ProcessPoolExecutor
from contextlib import suppress

import pytest
from helpers import TIMEOUT, create_name, hold, is_held, wait_until

from das_node import Executor, worker
from das_node._client.api.objects import Objects

numpy = pytest.importorskip('numpy')
NOBODY = 65534


@pytest.fixture
def pool(cluster):
    with Executor(2) as executor:
        yield executor


@pytest.fixture
def downloads(monkeypatch):
    digests = []
    load = Objects.load
    monkeypatch.setattr(Objects, 'load', lambda self, digest: digests.append(digest) or load(self, digest))
    return digests


def get_inbox():
    return worker.params['inbox']


def list_holders(inbox):
    """Returns the descriptors of all processes for an arena."""
    paths = []
    for path in glob.glob('/proc/[0-9]*/fd/*'):
        with suppress(OSError):
            if inbox.split('.')[2] in os.readlink(path):
                paths.append(path)
    return paths


def to_path(inbox):
    return '/proc/{}/fd/{}'.format(*inbox.split('.'))


def make_array(start, size=200_000):
    return numpy.arange(start, start + size)


def make_values(start):
    array = make_array(start)
    return [array, array[:], array[::2], array.reshape(400, 500).T, bytearray(array)]


def make_array_and_die_once(mark):
    """The first attempt is killed after it has written its result."""
    job = sys.modules['das_node._worker.job']
    append = job.append_record
    if not mark.exists():
        job.append_record = lambda *args: append(*args) and (mark.touch() or os.kill(os.getpid(), signal.SIGKILL))
    return make_array(0)


def test_results_are_writable_and_independent_without_stored_objects(pool, downloads):
    def run(executor):
        values = [value for result in executor.map(make_values, [0, 0, 1]) for value in result]
        for position, value in enumerate(values):
            value[position] = 99
        return values

    with ProcessPoolExecutor(1) as local:
        numpy.testing.assert_equal(run(pool), run(local))
    assert downloads == []


def test_thousands_of_unread_results_hold_no_descriptor_and_no_shared_memory(pool):
    inbox = pool.submit(get_inbox).result(TIMEOUT)
    before = len(os.listdir('/proc/self/fd'))
    results = pool.map(make_array, range(2_000), [9_000] * 2_000)
    wait_until(lambda: results.done == 2_000)
    assert len(os.listdir('/proc/self/fd')) < before + 20
    # A speculative attempt can end after the last call.
    wait_until(lambda: pool.submit(abs, 1).result(TIMEOUT) and os.stat(to_path(inbox)).st_blocks == 0)
    assert [array[0] for array in results] == list(range(2_000))


def test_a_result_that_does_not_fit_is_stored(cluster, downloads):
    with Executor(1, initializer=resource.setrlimit, initargs=(resource.RLIMIT_FSIZE, (2_000_000,) * 2)) as pool:
        numpy.testing.assert_equal(list(pool.map(make_array, range(3))), list(map(make_array, range(3))))
    assert len(downloads) >= 2


def test_the_retry_of_a_killed_call_returns_its_array_and_its_first_result_is_freed(cluster, tmp_path):
    with Executor(1, retries=1) as pool:
        inbox = pool.submit(get_inbox).result(TIMEOUT)
        result = pool.submit(make_array_and_die_once, tmp_path / 'died').result(TIMEOUT)
        numpy.testing.assert_equal(result, make_array(0))
        assert (tmp_path / 'died').exists()
        del result
        wait_until(lambda: pool.submit(abs, 1).result(TIMEOUT) and os.stat(to_path(inbox)).st_blocks == 0)


def test_cancelled_calls_leave_no_shared_memory(pool):
    name = create_name()
    results = pool.map(lambda n: hold(name) if n == 19 else (get_inbox(), make_array(n)), range(20))
    try:
        wait_until(lambda: is_held(name))
        inbox = next(results)[0]
        assert list_holders(inbox)
    finally:
        results.cancel()
    wait_until(lambda: not list_holders(inbox))


def test_a_killed_program_leaves_no_shared_memory(start_python):
    program = start_python("""
        import itertools, das_node
        from das_node import worker
        make = lambda n: (worker.params['inbox'], bytes(2_000_000))
        for inbox, _ in das_node.Executor(2).map(make, itertools.count(), buffersize=8):
            print(inbox, flush=True)
    """)
    inbox = program.stdout.readline().strip()
    assert list_holders(inbox)
    program.kill()
    wait_until(lambda: not list_holders(inbox))


@pytest.mark.skipif(os.geteuid() != 0, reason='only root can become another user')
def test_another_user_can_neither_read_nor_plant_results(pool):
    path = to_path(pool.submit(get_inbox).result(TIMEOUT))
    for command in (f': < {path}', f': >> {path}'):
        assert subprocess.call(command, shell=True) == 0
        assert subprocess.call(command, shell=True, user=NOBODY) != 0


def test_a_call_can_keep_a_medium_argument(cluster):
    def add_up_all(array):
        kept = vars(sys).setdefault('kept_arrays', [])
        kept.append(array)
        return int(numpy.sum(kept))

    arrays = [make_array(n, 10_000) for n in range(5)]
    with Executor(1) as pool:
        sums = [pool.submit(add_up_all, array).result(TIMEOUT) for array in arrays]
    assert sums == [numpy.sum(arrays[: n + 1]) for n in range(5)]


def test_a_worker_that_cannot_reach_the_memory_uses_the_cluster(cluster, downloads, monkeypatch):
    def hide_descriptors():
        read = os.readlink
        os.readlink = lambda path: read(path).replace('memfd:', '')

    uploads = []
    upload = Objects._upload
    monkeypatch.setattr(Objects, '_upload', lambda *args: uploads.append(len(args[2])) or upload(*args))
    rows = [(make_array(n, 9_000), os.urandom(60_000)) for n in range(20)]
    with Executor(2, initializer=hide_descriptors) as pool:
        numpy.testing.assert_equal(list(pool.map(tuple, rows)), rows)
        numpy.testing.assert_equal(pool.submit(make_array, 0).result(TIMEOUT), make_array(0))
    assert len(downloads) == 1
    # The pickles return to their items. Only a request that is being sent at the first failure stores them.
    assert sum(60_000 < size < 70_000 for size in uploads) < len(rows)


@pytest.mark.filterwarnings('ignore:.*fork:DeprecationWarning')
def test_a_fork_of_the_program_leaves_the_arguments_of_waiting_calls(pool):
    futures = [pool.submit(numpy.sum, numpy.full(20_000, n)) for n in range(60)]
    child = multiprocessing.get_context('fork').Process(target=int)
    child.start()
    child.join()
    assert [future.result(TIMEOUT) for future in futures] == [20_000 * n for n in range(60)]


def test_a_call_fails_if_its_arrays_cannot_be_stored(cluster, monkeypatch):
    def refuse(item, store):
        raise OSError('no room')

    monkeypatch.setattr('das_node._client.pools.session.store_shared', refuse)
    monkeypatch.setattr('das_node._client.api.objects.SharedArrays', lambda: None)
    with Executor(1) as pool, pytest.raises(OSError, match='no room'):
        pool.submit(abs, 1).result(TIMEOUT)
