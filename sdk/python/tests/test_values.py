"""Large values, references, and the state of a worker."""

import asyncio
import decimal
import importlib
import itertools
import multiprocessing
import os
import time

import pytest
from helpers import TIMEOUT, create_name

from das_node import Cluster, Executor, WorkerCrashed, worker
from das_node._client.api import objects
from das_node._client.api.objects import Objects


@pytest.fixture
def uploads(monkeypatch):
    """The sizes of the objects that the client uploads."""
    sizes, upload = [], Objects._upload
    monkeypatch.setattr(Objects, '_upload', lambda *args: sizes.append(len(args[2])) or upload(*args))
    return sizes


@pytest.fixture
def array():
    return importlib.import_module('numpy').random.default_rng().random((500, 400))


def test_large_arguments_functions_and_results(cluster):
    data = os.urandom(2 * 2**20)
    assert cluster.submit(lambda more: data + more, data * 8).result(TIMEOUT) == data * 9


def test_an_array_is_stored_once_wherever_it_appears(cluster, array, uploads):
    futures = [cluster.submit(lambda box, row: box['x'][row].sum(), {'x': array}, row) for row in range(20)]
    sums = [row.sum() for row in array[:20]]
    assert [future.result(TIMEOUT) for future in futures] == sums
    assert list(cluster.map(lambda row: array[row].sum(), range(20))) == sums
    assert cluster.submit(lambda x: x.shape, array.T).result(TIMEOUT) == (400, 500)
    assert [size for size in uploads if size > 10_000] == [array.nbytes]


def test_a_call_can_have_more_arrays_than_objects(cluster, array):
    arrays = [array[start : start + 21] for start in range(120)]
    assert cluster.submit(lambda all: [x[0, 0] for x in all], arrays).result(TIMEOUT) == list(array[:120, 0])


def test_a_changed_array_is_sent_again(cluster, array):
    def change():
        for value in range(3):
            array[0, 0] = value
            yield array

    loader = type('Loader', (), {'__len__': lambda _: 3, '__iter__': lambda _: change()})()
    for arrays in (change(), loader):
        assert list(cluster.map(lambda x: x[0, 0], arrays)) == [0, 1, 2]
    assert [cluster.submit(lambda x: x[0, 0], x).result(TIMEOUT) for x in change()] == [0, 1, 2]


def test_a_call_changes_only_its_own_copy_of_an_array(cluster, array):
    def double(x):
        x *= 2
        return x

    for view in (array, array[::-1]):
        for result in cluster.map(double, itertools.repeat(view, 8)):
            assert (result == view * 2).all() and result.flags.writeable


def test_a_ref_becomes_its_value(cluster):
    ref = cluster.put({'key': 'value'})
    assert (
        cluster.submit(lambda first, more: (first, more[0], ref), ref, [ref]).result(TIMEOUT) == ({'key': 'value'},) * 3
    )


def test_the_methods_of_a_ref_see_the_globals_of_the_call(run_python):
    assert run_python("""
        import das_node

        class Model:
            def get(self):
                return step

        cluster, step = das_node.Cluster(), 1
        ref, step = cluster.put(Model()), 2
        print(cluster.submit(lambda model: (model.get(), step), ref).result())
    """) == ['(2, 2)']


def test_values_are_stored_again_if_the_cluster_has_deleted_them(cluster, monkeypatch):
    value, initial, captured = (os.urandom(100_000) for _ in range(3))
    monkeypatch.setattr(objects, 'TRUSTED_FOR', 0)
    with monkeypatch.context() as deleted:
        deleted.setattr(Objects, '_upload', lambda *args: None)
        ref, executor = cluster.put(value), Executor(initializer=len, initargs=(initial,), cluster=cluster)

        def read_later():
            deleted.undo()
            yield ref

        with executor:
            assert list(executor.map(lambda given: given + captured, read_later())) == [value + captured]


def test_a_failed_initializer_fails_the_calls(cluster):
    with Executor(initializer=int, initargs=('x',), cluster=cluster) as executor:
        with pytest.raises(WorkerCrashed, match=r'the initializer failed .*ValueError'):
            executor.submit(abs, 1).result(TIMEOUT)


def test_executor_with_asyncio_and_a_buffer(cluster):
    async def compute():
        return await asyncio.get_running_loop().run_in_executor(executor, pow, 2, 8)

    numbers = itertools.count()
    with Executor(cluster=cluster) as executor:
        assert executor._max_workers == cluster.slots
        assert asyncio.run(compute()) == 256
        assert next(executor.map(abs, numbers, buffersize=3)) == 0
        assert next(numbers) == 3


def test_helpers_of_workers_work_in_both_places(cluster):
    def use_helpers(name):
        from das_node import worker

        worker.progress()
        with worker.lock(name) as lock:
            lock.renew()
            return lock.fence, worker.cancelled(), worker.node is not None

    name = create_name()
    here, there = use_helpers(name), cluster.submit(use_helpers, name).result(TIMEOUT)
    assert (here[1:], there[1:]) == ((False, False), (False, True)) and here[0] < there[0]
    with worker.lock(name, ttl=TIMEOUT), pytest.raises(worker.LockTimeout):
        cluster.submit(lambda: worker.lock(name, wait=0).__enter__()).result(TIMEOUT)


def test_options_reach_the_workers_and_scripts(cluster, tmp_path):
    (tmp_path / 'main.py').write_text(
        'import os\ndef map(item, params): return [item * params["by"], os.environ["KEY"]]'
    )
    with Cluster(env={'KEY': 'value'}, cpus=2) as custom:
        assert list(custom.map(os.getenv, ['KEY', 'OMP_NUM_THREADS'])) == ['value', '2']
        for script, items in ((tmp_path / 'main.py', iter([1, 2])), (tmp_path, range(1, 3))):
            job = custom.run(script, items=items, params={'by': 3})
            assert list(cluster.job(job.id).results()) == [[3, 'value'], [6, 'value']]


def test_a_failed_script_raises_its_reason(cluster, tmp_path):
    (tmp_path / 'job.py').write_text('def main(): return 1 / 0')
    job = cluster.run(tmp_path / 'job.py', retries=0)
    with pytest.raises(Exception, match='division by zero'):
        list(job.results())
    assert job.state == 'failed'


def test_the_end_of_a_pipe_is_refused(cluster):
    reader, writer = multiprocessing.Pipe()
    with reader, writer, pytest.raises(TypeError, match=r'Manager\(\).Queue'):
        cluster.submit(repr, writer).result(TIMEOUT)


def test_each_thread_of_a_worker_gets_the_settings(cluster):
    def divide(_):
        time.sleep(0.01)
        return str(decimal.Decimal(1) / 3)

    for precision in (3, 5):
        with decimal.localcontext(decimal.Context(precision)):
            assert set(cluster.map(divide, range(24), items_per_slot=4)) == {'0.' + '3' * precision}
