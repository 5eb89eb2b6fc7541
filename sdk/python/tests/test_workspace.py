"""Calls in workspace jobs give the same results and files as calls on this machine. The policy `sandbox` must be off."""

import os
import shutil
import subprocess
import sys
import textwrap
from pathlib import Path

import pytest
from helpers import TIMEOUT

from das_node import Cluster, worker

MANIFESTS = Path.home() / '.local/state/das/workspaces'

# Each task runs with these three pools. `Serial` runs a call at once.
POOLS = """
import concurrent.futures, sys, das_node

class Serial(concurrent.futures.Executor):
    def submit(self, fn, *args):
        future = concurrent.futures.Future()
        future.set_result(fn(*args))
        return future

Pool = {'serial': Serial, 'processes': concurrent.futures.ProcessPoolExecutor, 'das': das_node.Executor}[sys.argv[1]]
"""

SAVE_ARRAYS = """
import glob, os, numpy as np

def save(n):
    np.save(f'out/{n}.npy', np.arange(n) * int(os.environ['FACTOR']))
    return f'out/{n}.npy'

def look():
    return sorted(glob.glob('out/*.npy')), os.environ['FACTOR'], os.path.basename(os.getcwd()), sys.executable

if __name__ == '__main__':
    os.environ['FACTOR'] = '3'
    os.umask(0o027)
    os.mkdir('out')
    with Pool() as pool:
        for path in pool.map(save, range(6)):
            print(path, np.load(path))
        print(pool.submit(look).result())
"""

REWRITE_FILE = """
from pathlib import Path

def read():
    return Path('setting.txt').read_text()

if __name__ == '__main__':
    with Pool() as pool:
        for text in ('one', 'two', 'six', 'a longer one'):
            Path('setting.txt').write_text(text)
            print(pool.submit(read).result())
"""


def run_task(folder, program, pool):
    """Returns the output of a program, and the name, mode and content of all files afterwards."""
    folder.mkdir(parents=True)
    (folder / 'main.py').write_text(POOLS + program)
    ended = subprocess.run([sys.executable, 'main.py', pool], cwd=folder, capture_output=True, timeout=100, check=False)
    assert (ended.returncode, ended.stderr) == (0, b'')
    files = [path for path in folder.rglob('*') if path.is_file()]
    return ended.stdout, {path.relative_to(folder): (path.stat().st_mode, path.read_bytes()) for path in files}


@pytest.mark.parametrize('program', [SAVE_ARRAYS, REWRITE_FILE], ids=['saved arrays', 'rewritten file'])
def test_the_output_and_the_files_equal_those_of_local_pools(cluster, tmp_path, program):
    serial, *others = (run_task(tmp_path / pool / 'work', program, pool) for pool in ('serial', 'processes', 'das'))
    assert others == [serial, serial]


def test_a_call_has_the_process_context_of_its_submission(run_python, tmp_path):
    (tmp_path / 'below').mkdir()
    assert run_python("""
        import os, sys, das_node
        from das_node import worker

        def look():
            return os.environ.get('COLOUR'), os.path.basename(os.getcwd()) == 'below', '/more' in sys.path, worker.job

        cluster = das_node.Cluster()
        futures = [cluster.submit(look), cluster.submit(look)]
        for change in (lambda: os.environ.update(COLOUR='red'), lambda: os.chdir('below'), lambda: sys.path.append('/more')):
            change()
            futures.append(cluster.submit(look))
        for future in futures:
            print(*future.result()[:3])
        print(len({future.result()[3] for future in futures}))
    """) == ['None False False', 'None False False', 'red False False', 'red True False', 'red True True', '4']


def test_a_module_has_the_text_of_its_submission_and_its_real_path(run_python, tmp_path):
    package = tmp_path / 'package'
    package.mkdir()
    (package / '__init__.py').write_text('')
    (package / 'table.txt').write_text('data')
    (package / 'late.py').write_text('VALUE = "submitted"')
    (package / 'unused.py').write_text('not Python at all')
    (package / 'work.py').write_text(
        textwrap.dedent("""
        import importlib.resources, pathlib

        def look():
            folder = pathlib.Path(__file__).parent
            (folder / 'late.py').write_text('VALUE = "changed"')
            (folder / 'new.py').write_text('VALUE = "new"')
            importlib.invalidate_caches()
            from . import late, new
            return __file__, late.VALUE, new.VALUE, (importlib.resources.files('package') / 'table.txt').read_text()
        """)
    )
    assert run_python("""
        import das_node, package.work
        print(*das_node.Cluster().submit(package.work.look).result())
    """) == [f'{package / "work.py"} submitted new data']


def test_the_cluster_does_not_know_the_variables_and_the_manifest_ends_with_the_session(cluster):
    secret, folder = os.urandom(8).hex(), MANIFESTS
    with Cluster(env={'API_KEY': secret}) as own:
        job, value = own.submit(lambda: (worker.job, os.environ['API_KEY'])).result(TIMEOUT)
        view, submission = (own._connection.call('GET', f'/v1/jobs/{job}{path}') for path in ('', '/submission'))
        assert value == secret and secret in (folder / view['workspace']).read_text()
        assert 'API_KEY' not in f'{view}{submission}'
    assert not (folder / view['workspace']).exists()


def list_manifests():
    return {path for path in MANIFESTS.glob('*') if path.is_file() and path.name != 'salt'}


def test_no_manifest_remains_after_the_exit(run_python):
    before = list_manifests()
    assert run_python('import das_node\nprint(das_node.Cluster().submit(abs, -1).result())') == ['1']
    assert list_manifests() <= before


def test_a_script_runs_in_the_current_folder_and_imports_its_neighbours(cluster, tmp_path, monkeypatch):
    (tmp_path / 'code').mkdir()
    (tmp_path / 'code/neighbour.py').write_text('FACTOR = 2')
    (tmp_path / 'code/main.py').write_text(
        'import neighbour, os\ndef map(n, params):\n    return [n * neighbour.FACTOR + params["add"], __file__, os.getcwd()]'
    )
    monkeypatch.chdir(tmp_path)
    for path in ('code', 'code/main.py'):
        job = cluster.run(path, items=[1], params={'add': 1})
        assert list(job.results()) == [[3, str(tmp_path / 'code/main.py'), str(tmp_path)]]
        assert (MANIFESTS / 'ended' / job._view['workspace']).exists()


def test_javascript_runs_with_the_node_of_the_path(cluster, tmp_path):
    (tmp_path / 'job.mjs').write_text('export const map = () => [process.env.COLOUR, process.execPath];')
    job = cluster.run(tmp_path / 'job.mjs', items=[1], env={'COLOUR': 'red'})
    assert list(job.results()) == [['red', os.path.realpath(shutil.which('node'))]]


def test_a_node_that_does_not_find_the_manifest_is_named(run_python, tmp_path):
    [line] = run_python(f"""
        import os, warnings, das_node
        warnings.simplefilter('ignore', das_node.DasWarning)
        os.environ['HOME'] = {str(tmp_path)!r}
        # With its own home, the client would trust the cluster, and the node could run the call remotely.
        os.environ.pop('DAS_HOME', None)
        error = das_node.Cluster().submit(abs, 1).exception()
        print(type(error).__name__, error)
    """)
    assert line.startswith('WorkspaceUnavailable') and 'sandbox=True' in line


def test_a_large_array_is_in_shared_memory(cluster):
    numpy = pytest.importorskip('numpy')
    maps = cluster.submit(lambda array: open('/proc/self/maps').read(), numpy.zeros(100_000))
    assert '/memfd:das-' in maps.result()
