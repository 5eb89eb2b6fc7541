"""A map with a name. Each program is a new process with another hash seed, and each call returns a random mark."""

import ast
import base64
import signal

import pytest
from helpers import TIMEOUT, create_name, is_held, wait_until

from das_node import Cluster, DasWarning, worker

PROGRAM = """
import dataclasses, os, sys
from das_node import Cluster, worker
import model
{lines}
@dataclasses.dataclass(frozen=True)
class Point:
    x: int
    tags: frozenset = frozenset('abcdef')

def fit(point):
    if point.x < 0:
        raise ValueError(os.urandom(8).hex())
    return point, model.scale(point.x) + offset, os.urandom(8).hex(), bytes(2**21 * (point.x == 1))

points = [Point(x) for x in {xs}]
results = list(Cluster().map(fit, points, name={name!r}, errors='return'))
assert all(isinstance(one, ValueError) or one[0] == point for one, point in zip(results, points))
print([(None, str(one)) if isinstance(one, ValueError) else one[1:3] for one in results])
"""


def test_only_what_is_missing_or_has_changed_is_computed(run_python, tmp_path):
    name, marks = create_name(), set()

    def run(xs, lines='offset = 0'):
        """Returns each value, and whether it was computed now."""
        outcomes = ast.literal_eval(run_python(PROGRAM.format(name=name, xs=xs, lines=lines))[0])
        news = [(value, mark not in marks) for value, mark in outcomes]
        marks.update(mark for _, mark in outcomes)
        return news

    (tmp_path / 'model.py').write_text('FACTOR = 10\ndef scale(x): return FACTOR * x')
    assert run([1, 2, -1]) == [(10, True), (20, True), (None, True)]
    (tmp_path / 'other.py').write_text('')
    again = run([3, 2, 2, -1, 1], '\n\nimport other\noffset = 0')
    assert again == [(30, True), (20, False), (20, True), (None, True), (10, False)]
    assert run([1], 'offset = 1') == [(11, True)]
    assert run([1], 'offset = 1; import decimal; decimal.getcontext().prec = 3') == [(11, True)]
    assert run([1], 'offset = 0; model.FACTOR = 7') == [(7, True)]
    (tmp_path / 'model.py').write_text('FACTOR = 10\ndef scale(x): return FACTOR * -x')
    assert run([1]) == [(-10, True)]


def test_the_calls_continue_after_ctrl_c_and_the_next_map_waits_for_them(cluster, start_python):
    name, gate = create_name(), create_name()
    program = f"""
        import signal
        from das_node import Cluster, worker
        signal.signal(signal.SIGINT, signal.default_int_handler)
        def run(number):
            with worker.lock({name!r}), worker.lock({gate!r}, wait={TIMEOUT}):
                return worker.job
        with Cluster() as cluster:
            results = cluster.map(run, [1], name={name!r})
            print(*results.jobs, flush=True)
            print(*results)
    """
    with worker.lock(gate, ttl=TIMEOUT):
        first = start_python(program)
        job = first.stdout.readline()
        wait_until(lambda: is_held(name))
        first.send_signal(signal.SIGINT)
        first.wait(TIMEOUT)
        second = start_python(program)
        assert second.stdout.readline() == job
    assert second.stdout.readline() == job


@pytest.mark.parametrize('sandbox', [None, True])
def test_a_job_that_another_client_has_submitted_is_not_unpickled(cluster, tmp_path, sandbox):
    name, mark = create_name(), tmp_path / 'mark'
    with Cluster(sandbox=sandbox) as own:
        first = own.map(abs, [-1], name=name)
        assert list(first) == [1]
        params = own._connection.call('GET', f'/v1/jobs/{first.jobs[0]}/submission')['params']
        payload = base64.b64encode(b'cos\nmkdir\n(V%b\ntR.' % bytes(mark)).decode()
        (tmp_path / 'forged.py').write_text(f'def map(item): return {payload!r}')
        forged = cluster.run(tmp_path / 'forged.py', items=[0], params=params, name=name, sandbox=True).wait()
        with pytest.warns(DasWarning, match=f'does not use the results of {forged.id}'):
            again = own.map(abs, [-1], name=name)
        assert (list(again), again.jobs, mark.exists()) == ([1], first.jobs, False)
