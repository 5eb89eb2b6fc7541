"""Jobs of a program that submits one for each request, such as a web service."""

import os
import sys
from functools import partial
from types import SimpleNamespace

import pytest
from helpers import TIMEOUT, create_name, is_held, wait_until

from das_node import Cluster, DasError, Fail, NotReachable, Refused
from das_node._client.api import connection
from das_node._client.api.discovery import Endpoint


@pytest.fixture
def script(tmp_path):
    (tmp_path / 'double.py').write_text('def map(item):\n    return 2 * item\n')
    return tmp_path / 'double.py'


@pytest.mark.parametrize(
    ('name', 'text'),
    [
        (
            'pdf.py',
            'import tempfile\ndef map(n):\n    open("out.pdf" if n else tempfile.gettempdir() + "/draft", "w")\n',
        ),
        (
            'pdf.mjs',
            'import fs from "node:fs"; import os from "node:os";\n'
            'export const map = (n) => fs.writeFileSync(n ? "out.pdf" : os.tmpdir() + "/draft", "x") ?? null;\n',
        ),
    ],
)
def test_an_enqueued_item_fails_instead_of_losing_its_file(cluster, tmp_path, name, text):
    (tmp_path / name).write_text(text)
    enqueue = partial(cluster.enqueue, tmp_path / name, retries=0)
    lost, temporary, kept = enqueue(items=[1]), enqueue(items=[0]), enqueue(items=[1], output_files=True)
    with pytest.raises(DasError, match=r'(?s)out\.pdf.*output_files=True'):
        list(lost.wait(TIMEOUT).results())
    assert [job.wait(TIMEOUT).state for job in (temporary, kept)] == ['succeeded', 'succeeded']


def test_a_sandbox_fails_instead_of_missing_a_variable_of_its_caller(cluster, tmp_path, monkeypatch):
    def read(name):
        try:
            return os.environ.get(name)
        except Exception:
            return 'default'

    script = tmp_path / 'refund.py'
    script.write_text('import os\ndef map(name):\n    return os.getenv(name)\n')
    cause = r"variable DRY_RUN, which the caller has.* env=\['DRY_RUN'\].* env='all'.* env={'DRY_RUN': None}"
    with Cluster(sandbox=True) as own:
        assert own.submit(read, 'DRY_RUN').result(TIMEOUT) is None
        monkeypatch.setenv('DRY_RUN', 'true')
        with pytest.raises(Fail, match=cause):
            own.submit(read, 'DRY_RUN').result(TIMEOUT)
        assert own.submit(read, 'OTHER').result(TIMEOUT) is None
        with pytest.raises(DasError, match=cause):
            list(own.enqueue(script, items=['DRY_RUN']).wait(TIMEOUT).results())
        for env, value in (['DRY_RUN'], 'true'), ('all', 'true'), ({'DRY_RUN': None}, None):
            assert list(own.map(read, ['DRY_RUN'], env=env, timeout=TIMEOUT)) == [value]
    with Cluster(env='all') as own:
        assert own.submit(read, 'DRY_RUN').result(TIMEOUT) == 'true'


def test_an_enqueued_job_outlasts_its_program(cluster, run_python, script):
    [id] = run_python("""
        import os, das_node
        job = das_node.Cluster().enqueue('double.py', items=[1, 2], metadata={'order': 7}, priority=5)
        print(job.id, flush=True)
        os._exit(0)
    """)
    job = cluster.job(id)
    assert list(job.wait(TIMEOUT).results()) == [2, 4]
    assert job.metadata == {'order': 7}


def test_a_key_finds_its_job_after_a_deployment(cluster, script):
    key = create_name()
    first = cluster.enqueue(script, items=[1], idempotency_key=key)
    script.write_text('def map(item):\n    return 3 * item\n')
    again = cluster.enqueue(script, items=[1], idempotency_key=key)
    assert again.id == first.id
    assert list(again.results()) == [2]
    other = script.with_name('other.py')
    other.write_text(script.read_text())
    for path, items in ((script, [2]), (other, [1])):
        with pytest.raises(Refused) as refusal:
            cluster.enqueue(path, items=items, idempotency_key=key)
        assert refusal.value.code == 'IDEMPOTENCY_KEY_REUSED'


def test_an_enqueued_job_takes_one_request(cluster, script, monkeypatch):
    requests = []
    send = cluster._connection.open
    monkeypatch.setattr(cluster._connection, 'open', lambda *args: requests.append(args[1:3]) or send(*args))
    cluster.enqueue(script, items=[1])
    assert requests == [('POST', '/v1/jobs')]


@pytest.mark.parametrize('keywords', [{'sandbox': False}, {'idempotency_key': 'two words'}, {'idempotency_key': 7}])
def test_enqueue_refuses_what_it_cannot_promise(cluster, script, keywords):
    with pytest.raises(ValueError, match=next(iter(keywords))):
        cluster.enqueue(script, items=[1], **keywords)


def test_the_jobs_of_a_killed_program_end_with_that_reason(cluster, start_python, tmp_path):
    name = create_name()
    (tmp_path / 'hold.py').write_text(
        'import das, time\ndef map(name):\n    with das.lock(name):\n        time.sleep(3600)\n'
    )
    client = start_python(f"""
        import time, das_node
        cluster = das_node.Cluster(sandbox=False)
        print(*[cluster.run('hold.py', items=[{name!r} + str(n)]).id for n in range(3)], flush=True)
        time.sleep(3600)
    """)
    ids = client.stdout.readline().split()
    assert len(ids) == 3
    wait_until(lambda: is_held(name + '0'))
    client.kill()
    for id in ids:
        with pytest.raises(DasError, match='cancelled because its client has ended'):
            list(cluster.job(id).wait(TIMEOUT).results())


def test_enqueue_gives_up_on_a_frozen_database_after_30_s_and_says_that_the_job_may_exist(cluster, monkeypatch, script):
    now = 1000.0

    def hold(*_):
        nonlocal now
        now += connection.SILENCE_MAX
        raise TimeoutError

    with Cluster(sandbox=True) as own, monkeypatch.context() as patch:
        for module in (connection, sys.modules['das_node.cluster']):
            patch.setattr(module, 'time', SimpleNamespace(monotonic=lambda: now))
        patch.setattr(own._connection, 'endpoint', Endpoint(['http://a', 'http://b', 'http://c'], None))
        patch.setattr(own._connection, '_nodes', (now, own._connection._nodes[1]))
        patch.setattr(own._connection, '_read', hold)
        with pytest.raises(NotReachable, match='the job may exist'):
            own.enqueue(script, items=[1])
    assert now == 1030
