"""CPython's tests of executors, with das_node.Executor. Debian ships them in libpython3.11-testsuite."""
import gc
import subprocess
import sys
from pickle import PicklingError, UnpicklingError

import pytest
from das_node import Executor, WorkerCrashed
from test import test_concurrent_futures as cpython

TIMEOUT_SECONDS = 60


class BaseTestCase(cpython.BaseTestCase):
    def tearDown(self):
        # CPython's check for leftover threads can itself keep an ended thread alive. It then collects the garbage 100 times.
        gc.collect()
        super().tearDown()


class DasMixin(cpython.ExecutorMixin):
    executor_type = Executor

    def setUp(self):
        super().setUp()
        # Some tests expect a short call to end before one of 1.5 s. The first call of an executor also waits for its job and its worker.
        if isinstance(self, cpython.WaitTests) or self._testMethodName == 'test_map_timeout':
            list(self.executor.map(abs, range(self.worker_count)))


class TestExecutor(DasMixin, cpython.ExecutorTest, BaseTestCase):
    pass


class TestWait(DasMixin, cpython.WaitTests, BaseTestCase):
    pass


class TestAsCompleted(DasMixin, cpython.AsCompletedTests, BaseTestCase):
    pass


def run_python(code):
    return subprocess.run([sys.executable, '-c', code], capture_output=True, text=True, timeout=TIMEOUT_SECONDS)


# The printed output of a call goes to the log of its job. So the client prints the result.
SUBMIT_SLOW_CALL = """
import time
from das_node import Executor
executor = Executor(3)
executor.submit(lambda: time.sleep(1) or 'apple').add_done_callback(lambda future: print(future.result()))
"""

SUBMIT_AT_EXIT = """
import atexit
atexit.register(lambda: executor.submit(id, None))
from das_node import Executor
executor = Executor(5)
executor.submit(id, 42).result()
"""


class TestShutdown(DasMixin, cpython.ExecutorShutdownTest, BaseTestCase):
    """Replaces the three tests that import the executor from concurrent.futures in a new interpreter."""

    def test_interpreter_shutdown(self):
        ended = run_python(SUBMIT_SLOW_CALL)
        assert (ended.stdout, ended.stderr) == ('apple\n', '')

    def test_hang_gh83386(self):
        ended = run_python(SUBMIT_SLOW_CALL + 'executor.shutdown(wait=False)')
        assert (ended.stdout, ended.stderr) == ('apple\n', '')

    def test_submit_after_interpreter_shutdown(self):
        assert 'RuntimeError: cannot schedule new futures' in run_python(SUBMIT_AT_EXIT).stderr


# The cases of ExecutorDeadlockTest. Most of them break a ProcessPoolExecutor. Here, each fails only its own future.
FAILURES = {
    'error_at_task_pickle': (PicklingError, id, cpython.ErrorAtPickle()),
    'exit_at_task_unpickle': (SystemExit, id, cpython.ExitAtUnpickle()),
    'error_at_task_unpickle': (UnpicklingError, id, cpython.ErrorAtUnpickle()),
    'crash_at_task_unpickle': (WorkerCrashed, id, cpython.CrashAtUnpickle()),
    'crash_during_func_exec_on_worker': (WorkerCrashed, cpython._crash),
    'exit_during_func_exec_on_worker': (SystemExit, cpython._exit),
    'error_during_func_exec_on_worker': (RuntimeError, cpython._raise_error, RuntimeError),
    'crash_during_result_pickle_on_worker': (WorkerCrashed, cpython._return_instance, cpython.CrashAtPickle),
    'exit_during_result_pickle_on_worker': (SystemExit, cpython._return_instance, cpython.ExitAtPickle),
    'error_during_result_pickle_on_worker': (PicklingError, cpython._return_instance, cpython.ErrorAtPickle),
    'error_during_result_unpickle_in_result_handler': (UnpicklingError, cpython._return_instance, cpython.ErrorAtUnpickle),
    'exit_during_result_unpickle_in_result_handler': (SystemExit, cpython._return_instance, cpython.ExitAtUnpickle),
}


@pytest.fixture(scope='module')
def executor():
    with Executor(2) as shared:
        yield shared


@pytest.mark.parametrize('case', FAILURES)
def test_deadlock(executor, case, monkeypatch):
    # ErrorAtUnpickle replaces sys.stderr.
    monkeypatch.setattr(sys, 'stderr', sys.stderr)
    error, *call = FAILURES[case]
    assert isinstance(executor.submit(*call).exception(TIMEOUT_SECONDS), error)
    assert executor.submit(pow, 2, 5).result(TIMEOUT_SECONDS) == 32


def test_shutdown_deadlock():
    with Executor(2) as executor:
        future = executor.submit(cpython._crash, delay=0.1)
    assert isinstance(future.exception(0), WorkerCrashed)


def test_shutdown_deadlock_pickle():
    with Executor(2) as executor:
        executor.submit(id, 42).result()
        future = executor.submit(id, cpython.ErrorAtPickle())
        executor.shutdown(wait=False)
        assert isinstance(future.exception(TIMEOUT_SECONDS), PicklingError)


def test_every_deadlock_case_has_an_equivalent():
    names = {name[len('test_'):] for name in vars(cpython.ExecutorDeadlockTest) if name.startswith('test_')}
    assert names == {*FAILURES, 'shutdown_deadlock', 'shutdown_deadlock_pickle'}
