"""A call fails with the cause where its result would differ from that of a loop."""

import os
import tempfile

import numpy
import pytest
from helpers import TIMEOUT

from das_node import Cluster

CALL = """
from das_node import Executor
import store
{change}
with Executor({options}) as cluster:
    future = cluster.submit(store.look)
    print(future.exception() or future.result())
"""
STORE = """
import sqlite3
def connect(name):
    database = sqlite3.connect(':memory:')
    database.execute(f'create table {name} (x)')
    return database
DATABASE, LAZY = connect('test'), None
def use(name):
    global DATABASE
    DATABASE = connect(name)
def get_lazy():
    global LAZY
    LAZY = LAZY or connect('lazy')
    return LAZY
def look(): return [one.execute('select name from sqlite_master').fetchone()[0] for one in (DATABASE, get_lazy())]
"""
REFUSAL = 'your program sets store.DATABASE, but calls cannot get that value'


@pytest.mark.parametrize(
    ('change', 'options', 'printed'),
    [
        ("store.DATABASE = store.connect('live')", '', REFUSAL),
        ("store.use('live')", '', REFUSAL),
        ("store.use('live'); store.get_lazy()", "initializer=store.use, initargs=['live']", "['live', 'lazy']"),
    ],
)
def test_a_module_variable_that_cannot_travel(run_python, tmp_path, change, options, printed):
    (tmp_path / 'store.py').write_text(STORE)
    assert run_python(CALL.format(change=change, options=options))[-1].startswith(printed)


def test_a_module_variable_that_each_process_creates_itself(run_python, tmp_path):
    (tmp_path / 'store.py').write_text(STORE.replace('global DATABASE', 'pass'))
    assert run_python(CALL.format(change='store.look()', options='')) == ["['test', 'lazy']"]


def test_an_import_does_not_empty_a_file_again(run_python, tmp_path):
    (tmp_path / 'store.py').write_text("LOG = open('log.txt', 'w')\ndef look(): return 1")
    [printed] = run_python(CALL.format(change="print('first', file=store.LOG, flush=True)", options=''))
    assert 'would empty log.txt again' in printed
    assert (tmp_path / 'log.txt').read_text() == 'first\n'


@pytest.mark.parametrize('size', [3, 100_000])
def test_a_write_to_the_copy_of_a_memmap_fails(cluster, size):
    with tempfile.TemporaryFile() as file:
        error = cluster.submit(lambda array: array.fill(1), numpy.memmap(file, float, 'w+', shape=size)).exception(
            TIMEOUT
        )
    assert 'read-only' in str(error) and 'Return the values' in str(error.__cause__)


def test_a_sandbox_refuses_a_file_that_would_vanish_with_its_working_directory(cluster):
    def write(find_folder):
        with open(os.path.join(find_folder(), 'export.csv'), 'w') as file:
            return file.write('row')

    with Cluster(sandbox=True) as own:
        error = own.submit(write, str).exception(TIMEOUT)
        assert isinstance(error, OSError) and 'write=' in str(error.__cause__)
        assert own.submit(write, tempfile.gettempdir).result(TIMEOUT) == 3
