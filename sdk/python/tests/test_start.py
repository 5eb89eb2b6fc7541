"""A worker starts like a process of `multiprocessing` with the method `spawn`."""

import json
import multiprocessing
import os
import sys

import pytest
from helpers import TIMEOUT

from das_node import DasWarning, Executor

# What a module sees during its import. `get_preparation_data` is all that `spawn` passes on, also in a later Python.
PROBE = """
import __main__, multiprocessing.spawn, os, sys

process = multiprocessing.current_process()
seen = {
    **multiprocessing.spawn.get_preparation_data(process.name),
    **{name: getattr(sys, name) for name in ('executable', 'flags', 'warnoptions', '_xoptions', 'dont_write_bytecode')},
    **{f'main{name}': getattr(__main__, name, None) or None for name in ('__name__', '__file__', '__package__')},
    'authkey': process.authkey.hex(),
    'daemon': process.daemon,
    'debug': __debug__,
    'has_alias': sys.modules['__mp_main__'] is __main__,
    'identity': process._identity,
    'is_main': process.name == 'MainProcess',
    'parent': (parent := multiprocessing.parent_process()) and (parent.is_alive(), parent.pid == os.getppid()),
    'input': parent and sys.stdin.read(),
}

def look(seen=seen):
    return {**seen, 'flags': str(seen['flags'])}
"""
PROGRAM = """
    import concurrent.futures, json, multiprocessing, das_node

    def look():
        import probe
        return probe.look()

    if __name__ == '__main__':
        multiprocessing.set_start_method('spawn')
        for Pool in (concurrent.futures.ProcessPoolExecutor, das_node.Executor):
            with Pool(1) as pool:
                print(json.dumps(pool.submit(look).result()))
"""
# The guide lists them under "Differences from a local pool".
DIFFERENCES = {'dont_write_bytecode', 'identity', 'main__name__', 'name', 'sys_path'}


@pytest.mark.parametrize('line', ['-OO -bb -s -B -Werror -Xutf8 -Xdev main.py --scale 10', '-m main ü'])
def test_a_module_sees_what_it_sees_after_spawn(run_python, tmp_path, monkeypatch, line):
    # Without a value, workers get 0.
    monkeypatch.setenv('PYTHONHASHSEED', '7')
    (tmp_path / 'probe.py').write_text(PROBE)
    spawned, ours = map(json.loads, run_python(PROGRAM, *line.split()))
    assert ours['sys_path'][1:-1] == spawned['sys_path']
    for name in DIFFERENCES:
        del spawned[name], ours[name]
    assert ours == spawned


def test_a_sandbox_has_the_command_line_and_refuses_the_option_o(start_python, run_python, tmp_path):
    (tmp_path / 'model.py').write_text('import sys\ndef look(words=sys.argv[1:]): return words')
    program = 'import das_node, model; print(das_node.Cluster(sandbox=True).submit(model.look).result())'
    assert run_python(program, 'main.py', '--fast') == ["['--fast']"]
    out, err = start_python(program, '-O', 'main.py').communicate(timeout=TIMEOUT)
    assert out == '' and 'a sandbox lacks the option -O' in err


def test_each_map_has_the_command_line_of_its_moment(cluster, monkeypatch):
    for word in ('first', 'second'):
        monkeypatch.setattr(sys, 'argv', [word])
        assert list(cluster.map(eval, ['__import__("sys").argv'])) == [[word]]


def test_the_token_on_a_command_line_stays_in_the_caller(cluster, monkeypatch):
    monkeypatch.setattr(sys, 'argv', [f'--token={os.environ["DAS_TOKEN"]}'])
    with pytest.warns(DasWarning, match='DAS_TOKEN'), Executor(cluster=cluster) as pool:
        assert pool.submit(lambda: sys.argv).result(TIMEOUT) == ['--token=***']


def test_an_object_that_only_a_child_inherits_names_an_equivalent_that_works(cluster):
    kinds = dict.fromkeys(('Lock', 'RLock', 'Condition', 'Event', 'Semaphore', 'Queue', 'JoinableQueue'), ())
    kinds.update(Barrier=(1,), BoundedSemaphore=(1,), Value=('i', 1), Array=('i', [1]))
    with multiprocessing.get_context('spawn').Manager() as manager:
        for name, args in kinds.items():
            with pytest.raises(TypeError, match=rf'use multiprocessing.Manager\(\).{name}\('):
                Executor(cluster=cluster, initializer=id, initargs=(getattr(multiprocessing, name)(*args),))
            proxy = getattr(manager, name)(*args)
            assert cluster.submit(str, proxy).result(TIMEOUT) == str(proxy)


def test_the_lock_of_a_progress_bar_is_refused_with_advice(cluster):
    tqdm = pytest.importorskip('tqdm').tqdm
    with pytest.raises(TypeError, match=r'omit tqdm\.get_lock'):
        Executor(cluster=cluster, initializer=tqdm.set_lock, initargs=(tqdm.get_lock(),))
