"""What happens to calls when their client exits, is interrupted, is killed, forks or is idle."""

import signal
import threading
from concurrent import futures
from pathlib import Path

import pytest
from helpers import SHORT_LIMIT, TIMEOUT, create_name, is_held, wait_until

from das_node import Executor, worker
from das_node._client.pools import launcher, session

HOLD = """
import concurrent.futures, signal, time
from das_node import Cluster, worker
from das_node._client.pools import launcher
signal.signal(signal.SIGINT, signal.default_int_handler)
launcher.LEASE_MS = {lease}
def hold(name):
    with worker.lock(name, ttl=3600):
        time.sleep(3600)
cluster, name = Cluster(), {name!r}
{wait}
"""


@pytest.mark.parametrize(
    ('wait', 'stop', 'lease'),
    [
        ('list(cluster.map(hold, [name]))', signal.SIGINT, 3_600_000),
        ('cluster.submit(hold, name).result()', signal.SIGINT, 3_600_000),
        ('concurrent.futures.wait([cluster.submit(hold, name)])', signal.SIGINT, 3_600_000),
        ('cluster.submit(hold, name).result()', signal.SIGKILL, SHORT_LIMIT * 1000),
    ],
)
def test_the_work_stops_with_its_client(start_python, wait, stop, lease):
    name = create_name()
    client = start_python(HOLD.format(name=name, wait=wait, lease=lease))
    wait_until(lambda: is_held(name))
    client.send_signal(stop)
    assert client.wait(TIMEOUT) == -stop
    wait_until(lambda: not is_held(name))


def test_the_interpreter_waits_for_calls_and_refuses_later_ones(run_python):
    assert run_python("""
        import atexit, time

        @atexit.register
        def submit_late():
            try:
                executor.submit(abs, 1)
            except RuntimeError as error:
                print(error)

        from das_node import Executor
        executor = Executor(2)
        executor.submit(time.sleep, 0.2).add_done_callback(lambda future: print('done', future.result()))
    """) == ['done None', 'cannot schedule new futures after interpreter shutdown']


def test_a_forked_child_has_its_own_session(run_python):
    assert run_python("""
        import os, sys
        from das_node import Cluster, worker
        cluster = Cluster()
        get_job = lambda: cluster.submit(lambda: worker.job).result()
        first = get_job()
        if os.fork() == 0:
            print('child', get_job() == first)
            sys.exit()
        os.wait()
        print('parent', get_job() == first)
    """) == ['child False', 'parent True']


def test_an_idle_session_is_replaced(cluster, monkeypatch):
    # This time also runs between the creation of a session and its first call.
    monkeypatch.setattr(launcher, 'IDLE_MS', SHORT_LIMIT * 1000)
    with Executor(cluster=cluster) as executor:
        first = executor.submit(lambda: worker.job).result(TIMEOUT)
        assert cluster.job(first).wait(TIMEOUT).state == 'succeeded'
        assert executor.submit(lambda: worker.job).result(TIMEOUT) != first


def test_a_busy_session_is_replaced_so_that_the_cluster_can_delete_its_data(cluster, monkeypatch):
    monkeypatch.setattr(session, 'RETIRE_CALLS', 2)
    monkeypatch.setattr(session, 'RETIRE_AGE', 0)
    with Executor(cluster=cluster) as executor:
        first, second, third = (executor.submit(lambda: worker.job).result(TIMEOUT) for _ in range(3))
        assert first == second != third
        assert cluster.job(first).wait(TIMEOUT).state == 'succeeded'


def test_a_sealed_session_finishes_its_calls_while_a_new_one_gets_the_next(cluster):
    gate = create_name()
    with Executor(cluster=cluster) as executor:
        with worker.lock(gate, ttl=TIMEOUT):
            first = executor.submit(lambda: worker.job).result(TIMEOUT)
            blocked = executor.submit(lambda: worker.lock(gate).__enter__().name)
            wait_until(lambda: cluster._connection.call('GET', f'/v1/jobs/{first}')['items']['total'] == 2)
            cluster._connection.request('POST', f'/v1/jobs/{first}/seal?items=2')
            assert executor.submit(lambda: worker.job).result(TIMEOUT) != first
        assert blocked.result(TIMEOUT) == gate


def test_max_workers_holds_for_an_old_and_a_new_session_together(cluster):
    gate, name = create_name(), create_name()
    with Executor(2, cluster=cluster) as executor:
        with worker.lock(gate, ttl=TIMEOUT), worker.lock(name, ttl=TIMEOUT):
            first = executor.submit(lambda: worker.job).result(TIMEOUT)
            executor.submit(lambda: worker.lock(gate).__enter__().name)
            wait_until(lambda: cluster._connection.call('GET', f'/v1/jobs/{first}')['items']['total'] == 2)
            cluster._connection.request('POST', f'/v1/jobs/{first}/seal?items=2')
            assert executor.submit(lambda: worker.job).result(TIMEOUT) != first
            executor.submit(lambda: worker.lock(name).__enter__().name)
            third = executor.submit(abs, -1)
            assert not futures.wait([third], 0.5).done
        assert third.result(TIMEOUT) == 1


def test_the_import_is_light(run_python):
    assert run_python("""
        import sys, threading, das_node
        print('das_node._vendor' in sys.modules, 'http.client' in sys.modules, threading.active_count())
        print({getattr(das_node, name).__module__ for name in das_node.__all__}, threading.active_count())
    """) == ['False False 1', "{'das_node'} 1"]
    assert [path.name for path in Path(worker.__file__).parents[1].glob('das*') if '.egg' not in path.name] == [
        'das_node'
    ]


def test_the_call_that_cancel_futures_spares_runs_although_the_thread_has_seen_an_empty_queue(cluster, monkeypatch):
    executor, may_run = Executor(1, cluster=cluster), threading.Event()
    pool = executor._pool
    run = pool._run
    monkeypatch.setattr(pool, '_run', lambda: may_run.wait(TIMEOUT) and run())
    first, second = executor.submit(abs, -1), executor.submit(abs, -2)
    thread = pool._thread
    second.add_done_callback(lambda _: (may_run.set(), thread.join(TIMEOUT)))
    executor.shutdown(cancel_futures=True)
    assert first.result(0) == 1
