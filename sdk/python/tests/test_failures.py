import os
import sys
import threading
import time
from concurrent.futures import BrokenExecutor, wait

import pytest
from helpers import TIMEOUT, create_name, hold, is_held, wait_until

from das_node import Cluster, DasError, Executor, Refused, RemoteError, SessionLost, WorkerCrashed, worker
from das_node._transfer import wire


def throw(error):
    raise error


class NoPickle:
    def __reduce__(self):
        raise ValueError('no pickle')


class NoUnpickle:
    def __reduce__(self):
        return throw, (ValueError('no unpickle'),)


class ExitsAtPickle:
    def __reduce__(self):
        sys.exit(1)


class TwoArguments(Exception):
    def __init__(self, first, second):
        super().__init__(f'{first} {second}')
        self.first = first


def load_only_in_worker():
    return OnlyInWorker('there') if worker.is_worker() else throw(ImportError())


class OnlyInWorker(Exception):
    def __reduce__(self):
        return load_only_in_worker, ()


def close_over(value):
    return lambda: value


CASES = {
    'pickle argument': ((id, NoPickle()), ValueError, 'no pickle'),
    'exit in pickle': ((id, ExitsAtPickle()), SystemExit, '1'),
    'unpickle argument': ((id, NoUnpickle()), ValueError, 'no unpickle'),
    'pickle function': ((close_over(NoPickle()),), ValueError, 'no pickle'),
    'unpickle function': ((close_over(NoUnpickle()),), ValueError, 'no unpickle'),
    'pickle result': ((threading.Lock,), TypeError, 'cannot pickle'),
    'unpickle result': ((NoUnpickle,), ValueError, 'no unpickle'),
    'pickle exception': ((lambda: throw(KeyError(NoPickle())),), RemoteError, 'KeyError'),
    'exception with other parameters': ((lambda: throw(TwoArguments(1, 2)),), TwoArguments, '^1 2$'),
    'unpickle exception in client': ((lambda: throw(OnlyInWorker('there')),), RemoteError, 'OnlyInWorker: there'),
    'exit': ((sys.exit, 3), SystemExit, '3'),
    'interrupt': ((throw, KeyboardInterrupt('inside')), KeyboardInterrupt, 'inside'),
}


@pytest.mark.parametrize('case', CASES)
def test_only_one_future_fails(cluster, case):
    call, kind, message = CASES[case]
    before, failing, after = cluster.submit(abs, -1), cluster.submit(*call), cluster.submit(abs, -2)
    with pytest.raises(kind, match=message):
        failing.result(TIMEOUT)
    assert (before.result(TIMEOUT), after.result(TIMEOUT)) == (1, 2)


def test_an_error_of_pickling_names_its_item_and_leaves_the_others(cluster):
    def copy(item):
        return threading.Lock() if item == 'bad result' else item

    first, unsent, unreturned, last = cluster.map(
        copy, [1, ['bad', threading.Lock()], 'bad result', 4], errors='return'
    )
    assert (first, type(unsent), type(unreturned), last) == (1, TypeError, TypeError, 4)
    assert "item 1 cannot be sent: ['bad', <" in str(unsent.__cause__)
    assert "'bad result'" in str(unreturned.__cause__)
    assert "the call of len cannot be sent: ['bad', <" in str(
        cluster.submit(len, ['bad', NoPickle()]).exception().__cause__
    )


def test_a_function_cannot_use_its_cluster(cluster):
    with pytest.raises(DasError, match='cannot use the Cluster of its caller'):
        cluster.submit(lambda: cluster.slots).result(TIMEOUT)


def test_an_exception_has_its_type_and_the_remote_traceback(cluster):
    error = cluster.submit(throw, Refused('no', code='CODE', hint='try this')).exception(TIMEOUT)
    assert (type(error), error.code, str(error)) == (Refused, 'CODE', 'no; try this')
    assert 'in throw\n    raise error' in str(error.__cause__)
    assert 'run_call' not in str(error.__cause__)


def test_an_exception_keeps_its_attributes(cluster):
    assert cluster.submit(lambda: throw(TwoArguments(1, 2))).exception(TIMEOUT).first == 1


def test_quick_calls_complete_among_a_crash_a_memory_hog_and_a_slow_call(cluster):
    with Cluster(memory='200M') as small:
        job = small.job(small.submit(lambda: worker.job).result(TIMEOUT))
        slow, crash = small.submit(time.sleep, 3600), small.submit(os._exit, 7)
        hog = small.submit(lambda: (b'x' * 2**29, time.sleep(3600)))
        quick = [small.submit(abs, -number) for number in range(100)]
        unfinished = wait([crash, hog, *quick], TIMEOUT).not_done
        job.cancel()
    assert not unfinished and [future.result() for future in quick] == list(range(100))
    assert isinstance(slow.exception(), SessionLost)
    assert isinstance(crash.exception(), WorkerCrashed) and isinstance(crash.exception(), BrokenExecutor)
    assert '7' in str(crash.exception()) and not str(crash.exception()).startswith('item')
    assert isinstance(hog.exception(), WorkerCrashed)


def test_a_job_that_somebody_cancels_loses_its_calls_but_not_later_ones(cluster):
    with Executor(cluster=cluster) as executor:
        job, name = executor.submit(lambda: worker.job).result(TIMEOUT), create_name()
        blocked = executor.submit(hold, name)
        wait_until(lambda: is_held(name))
        cluster.job(job).cancel()
        assert isinstance(blocked.exception(TIMEOUT), SessionLost)
        assert executor.submit(abs, -1).result(TIMEOUT) == 1


def test_a_refused_session_fails_its_calls(cluster):
    with Cluster(labels={'missing': 'label'}) as nowhere:
        assert nowhere.submit(abs, 1).exception(TIMEOUT).code == 'NODE_NONE_FITS'


def test_a_call_sees_the_variables_of_its_worker_through_any_name(monkeypatch):
    monkeypatch.setenv('UNNAMED', 'secret')
    environ, get = os.environ, os.environb.get
    with Cluster(env={'NAMED': 'given'}) as own:
        look = own.submit(lambda: (environ.get('NAMED'), environ.get('UNNAMED'), get(b'UNNAMED')))
        assert look.result(TIMEOUT) == ('given', None, None)


def test_the_cluster_stores_an_exception_without_the_values_of_env(cluster):
    secret = 'postgres://ada:hunter2-hunter2@db'

    def connect():
        raise ValueError(f'cannot reach {os.environ["DATABASE_URL"]}', worker.job)

    with Cluster(env={'DATABASE_URL': secret}) as own:
        error = own.submit(connect).exception(TIMEOUT)
        assert error.args[0] == f'cannot reach {secret}' and secret in str(error.__cause__)
    job = cluster.job(error.args[1])
    [text] = job.results()
    pickled, *texts = wire.decode(text.split()[0].partition(wire.ERROR_MARK)[2], None)
    stored = str([wire.decode(pickled, None), *texts])
    assert 'cannot reach *****' in stored and 'hunter2' not in stored
