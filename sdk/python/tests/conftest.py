"""These tests need a cluster with at least four slots, whose nodes have this interpreter. e2e/src/python starts it."""

import os
import subprocess
import sys
import textwrap

import pytest

from das_node import Cluster

# These tests need no cluster. `npm test` runs them with unittest.
collect_ignore = ['unit']


@pytest.fixture(scope='session')
def cluster():
    if not os.environ.get('DAS_URL'):
        pytest.skip('DAS_URL and DAS_TOKEN must name a cluster')
    with Cluster() as cluster:
        yield cluster


@pytest.fixture
def start_python(cluster, tmp_path):
    """Starts a client in an empty folder. Without arguments for the interpreter, the program is a script."""
    started = []

    def start(program, *arguments):
        (tmp_path / 'main.py').write_text(textwrap.dedent(program))
        command = [sys.executable, *(arguments or ['main.py'])]
        with open(tmp_path / 'main.py') as stdin:
            pipes = {'stdin': stdin, 'stdout': subprocess.PIPE, 'stderr': subprocess.PIPE}
            started.append(subprocess.Popen(command, cwd=tmp_path, text=True, **pipes))
        return started[-1]

    yield start
    for process in started:
        with process:
            process.kill()


@pytest.fixture
def run_python(start_python):
    """Runs a client, and returns the lines that it printed."""

    def run(program, *arguments):
        process = start_python(program, *arguments)
        out, err = process.communicate(timeout=100)
        assert process.returncode == 0 and 'Traceback' not in err, err
        return out.splitlines()

    return run
