"""The caller sees what calls print and warn. Where possible, `ProcessPoolExecutor` or a loop gives the expected answer."""

import os
import time
import warnings
from collections import Counter

import pytest
from helpers import TIMEOUT, create_name, wait_until

from das_node import Cluster, DasWarning, Executor, WorkerCrashed, worker
from das_node._client.pools import session

PRINTING = """
    import logging, os, sys
    from {module} import {pool} as Pool

    def call(n):
        print('line', n, 'ü')
        logging.info('logged %d', n)
        logging.debug('hidden')
        sys.stdout.flush()
        os.system('echo child')
        print('x' * 9000, end='' if n else '\\n', flush=True)

    logging.basicConfig(level=logging.INFO, stream=sys.stdout, format='%(levelname)s %(message)s')
    with Pool(1) as pool:
        for n in range(3):
            pool.submit(call, n).result()
            print('after', n, flush=True)
        for n in range(3):
            pool.submit(print, 'quick', flush=True).result()
            print('after', flush=True)
        list(pool.map(print, range(6000)))
"""


class Custom(UserWarning):
    pass


def warn(text, kind=Custom):
    try:
        warnings.warn(text, kind, stacklevel=1)
    except Custom:
        return 'caught'
    return 'continued'


def test_output_is_that_of_a_serial_pool(run_python):
    ours = run_python(PRINTING.format(module='das_node', pool='Executor'))
    assert ours == run_python(PRINTING.format(module='concurrent.futures', pool='ThreadPoolExecutor'))


def test_output_of_c_and_of_a_crash_appears_once(cluster, capsys):
    def crash():
        import ctypes

        ctypes.CDLL(None).puts(b'from C')
        os.write(2, b'last words\n')
        os._exit(1)

    with Executor(cluster=cluster) as pool:
        assert isinstance(pool.submit(crash).exception(TIMEOUT), WorkerCrashed)
        assert tuple(capsys.readouterr()) == ('from C\n', 'last words\n')


@pytest.mark.parametrize('text', ['begun\n', '\r 50%|#####     |', 'loading...'])
def test_output_appears_while_the_call_runs(cluster, capsys, text):
    def call(name):
        print(text, end='', flush=text.endswith('.'))
        with worker.lock(name, wait=TIMEOUT):
            print('ended')

    with worker.lock(name := create_name()):
        future = cluster.submit(call, name)
        wait_until(lambda: capsys.readouterr().out == text)
    future.result(TIMEOUT)
    assert capsys.readouterr().out == 'ended\n'


def test_omitted_output_is_counted(cluster, capsys):
    cluster.submit(print, '\n' * 20_009).result(TIMEOUT)
    shown = capsys.readouterr().err
    assert '10 lines dropped' in shown and 'log_size=' in shown


@pytest.mark.parametrize('action', ['default', 'always', 'ignore', 'error'])
def test_warnings_are_those_of_a_loop(cluster, action):
    def observe(run):
        with warnings.catch_warnings(record=True) as caught:
            # On a busy machine, the cluster notes that the job waits.
            warnings.simplefilter('ignore', DasWarning)
            warnings.filterwarnings(action, category=Custom, module=__name__)
            results = list(run(warn, ['a', 'a', 'b', 'a']))
        return results, sorted((str(one.message), one.category.__name__, one.filename, one.lineno) for one in caught)

    assert observe(cluster.map) == observe(map)


def test_a_filter_raises_a_warning_only_while_it_exists(cluster):
    with warnings.catch_warnings():
        warnings.simplefilter('error', DeprecationWarning)
        future = cluster.submit(warn, 'old', DeprecationWarning)
    assert isinstance(future.exception(TIMEOUT), DeprecationWarning)
    assert "warn('old', " in str(future.exception().__cause__)
    with pytest.warns(DeprecationWarning):
        assert cluster.submit(warn, 'old', DeprecationWarning).result(TIMEOUT) == 'continued'


def test_a_traceback_names_the_item_and_the_job_counts_it(cluster):
    with Cluster() as own:
        results = own.map(int, ['1', 'two', '3'], errors='return')
        assert "Item 1 of the map:\nint('two') failed on " in str(list(results)[1].__cause__)

    def read_counts():
        items = cluster._connection.call('GET', f'/v1/jobs/{results.job}')['items']
        return items['committed'], items['failed']

    wait_until(lambda: read_counts() == (2, 1))


def test_each_call_counts_for_its_machine_also_in_a_chunk(cluster):
    with Cluster() as own, Executor(cluster=own) as pool:
        own_nodes = own._connection.endpoint.own_nodes

        def locate(_):
            return 'this machine' if worker.node in own_nodes else worker.node

        of_pool = Counter(pool.map(locate, range(2_000)))
        of_map = Counter(own.map(locate, range(3)))
    assert (pool.calls_by_machine, own.calls_by_machine) == (of_pool, of_pool + of_map)


def test_discarded_files_are_a_warning(cluster, monkeypatch):
    monkeypatch.setattr(session, 'CLOSE_PATIENCE', TIMEOUT)
    with pytest.warns(DasWarning, match='left.txt. is not returned'), Cluster(sandbox=True) as own:
        own.submit(lambda: open(os.path.expanduser('~/left.txt'), 'w').close()).result(TIMEOUT)


def test_a_job_that_waits_is_a_warning(cluster, recwarn):
    with Cluster() as own:
        job = own.submit(lambda: worker.job).result(TIMEOUT)
        own._connection.call('PATCH', f'/v1/jobs/{job}', {'concurrency': 0})
        own.submit(time.sleep, 0)
        try:
            wait_until(lambda: any('The job waits. It is paused' in str(one.message) for one in recwarn))
        finally:
            own.job(job).cancel()
