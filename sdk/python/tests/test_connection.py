"""Finding a cluster, and agreeing with it."""

import json
import os
import re
import socket
import sys
import typing
from pathlib import Path
from types import SimpleNamespace

import pytest

import das_node
from das_node import Cluster, DasError, NoPython, NotReachable, Refused, launcher, models
from das_node.connection import Connection
from das_node.discovery import _read_boot_id, find_cluster, select_addresses, start_cluster
from das_node.options import parse_size, select_python, to_job_options
from das_node.submission import get_trace_headers

NOWHERE = 'http://127.0.0.1:1'


@pytest.fixture
def home(tmp_path, monkeypatch):
    """A home in a parent of the working directory, without variables and without the command `das`."""
    for name in ('DAS_URL', 'DAS_TOKEN', 'DAS_TOKEN_FILE', 'DAS_HOME'):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setenv('PATH', '')
    monkeypatch.setenv('HOME', str(tmp_path))
    (tmp_path / '.das').mkdir(0o700)
    (tmp_path / 'below').mkdir()
    monkeypatch.chdir(tmp_path / 'below')
    return tmp_path / '.das'


def write_state(home, boot, url=NOWHERE, started=''):
    node = {'rest': url, 'state': 'ready', 'process': {'pid': os.getpid(), 'started': started}}
    state = {'state': 'ready', 'machine': {'boot': boot}, 'nodes': [node, {}]}
    (home / 'cluster.json').write_text(json.dumps(state))
    (home / 'token').write_text('secret\n')


def test_the_nearest_home_counts_unless_variables_are_set(home, monkeypatch):
    write_state(home, _read_boot_id())
    assert find_cluster() == ([NOWHERE], 'secret', home, None)
    monkeypatch.setenv('DAS_URL', 'http://a:1/, http://b:2')
    assert find_cluster() == (['http://a:1', 'http://b:2'], 'secret', None, None)
    assert find_cluster('http://c:3', 'given') == (['http://c:3'], 'given', None, None)


def test_without_a_cluster_the_error_lists_the_places(home):
    write_state(home, 'an earlier boot')
    with pytest.raises(NotReachable, match=f'DAS_URL.*{re.escape(str(home))}.*das up'):
        Cluster()


def install_das(folder, monkeypatch, script):
    (folder / 'das').write_text(f'#!/bin/sh\nPATH=/usr/bin:/bin\ncd "{folder}"\n{script}')
    (folder / 'das').chmod(0o700)
    monkeypatch.setenv('PATH', str(folder))


def test_a_start_shows_its_notes_while_it_runs(home, monkeypatch):
    install_das(home, monkeypatch, 'echo building >&2; timeout 60 sh -c "until [ -e building ]; do sleep 0.05; done"')
    stderr = SimpleNamespace(write=lambda text: (home / text.strip()).touch(), flush=lambda: None)
    monkeypatch.setattr(sys, 'stderr', stderr)
    assert start_cluster(find_cluster()).home == home


def test_a_failed_start_reports_the_error_and_the_hint_of_das(home, monkeypatch):
    install_das(home, monkeypatch, 'echo error: no Postgres >&2; echo hint: install it >&2; exit 1')
    with pytest.raises(NotReachable, match=r'; error: no Postgres\nhint: install it$'):
        Cluster()


def test_a_home_that_others_can_write_to_is_refused(home, monkeypatch):
    home.chmod(0o777)
    monkeypatch.setenv('DAS_HOME', str(home))
    with pytest.raises(DasError, match='other users can write'):
        find_cluster()


@pytest.mark.parametrize('text', ['', '[]', '{"state": "ready"}'])
def test_a_damaged_state_counts_as_no_cluster(home, text):
    (home / 'cluster.json').write_text(text)
    assert find_cluster().urls == []


def test_the_nodes_of_a_killed_cluster_do_not_count(home):
    write_state(home, _read_boot_id(), started='1')
    assert find_cluster().urls == []


def test_no_error_shows_the_token(home):
    assert find_cluster(NOWHERE, 'secret\n').token == 'secret'
    with pytest.raises(ValueError, match=r'^the token must be one line of ASCII characters$'):
        Cluster(NOWHERE, token='secret\nsecret')


def test_the_ports_of_a_stopped_cluster_get_no_request(home):
    with socket.create_server(('127.0.0.1', 0)) as stranger:
        write_state(home, _read_boot_id(), f'http://127.0.0.1:{stranger.getsockname()[1]}')
        connection = Connection(find_cluster())
        (home / 'cluster.json').unlink()
        with pytest.raises(NotReachable):
            connection.list_nodes()
        stranger.setblocking(False)
        with pytest.raises(BlockingIOError):
            stranger.accept()


def test_the_token_goes_neither_out_of_tls_nor_to_the_loopback_ports_of_another_machine():
    announced = ['http://127.0.0.1:1', 'http://[::1]:2', 'http://b:3', 'https://c']
    assert select_addresses(['http://localhost:1'], announced) == announced[:2]
    assert select_addresses(['http://localhost:9', 'http://a:1'], announced) == []
    assert select_addresses(['https://a'], announced) == []
    assert select_addresses(['https://a'], announced, has_ca=True) == ['https://c']
    assert select_addresses(['https://c:2'], announced) == ['https://c']


def test_the_next_node_is_used_and_a_wrong_token_is_refused(cluster):
    assert Cluster(f'{NOWHERE},{os.environ["DAS_URL"]}').slots == cluster.slots > 0
    with pytest.raises(NotReachable, match=NOWHERE):
        Cluster(NOWHERE)
    with pytest.raises(Refused) as refusal:
        Cluster(token='wrong')
    assert refusal.value.code == 'UNAUTHORIZED'


def test_another_python_is_refused_before_anything_is_sent(cluster, monkeypatch):
    monkeypatch.setattr(launcher, 'PYTHON', '3.1')
    monkeypatch.setattr(launcher, 'find_environment', lambda: None)
    with Cluster() as other, pytest.raises(NoPython, match=r'this is Python 3\.1, the nodes have 3\.\d+; use venv='):
        other.submit(abs, 1)


def test_the_environment_of_the_client_is_preferred_or_required():
    nodes = [{'python': '3.11.2'}, {}]
    assert select_python(nodes, '3.11', '/env') == {'preferredVenv': '/env'}
    assert select_python(nodes, '3.12', '/env') == {'venv': '/env'}


def test_options():
    given = {'memory': '1.5G', 'limits': {'cpu_ms': 1}, 'read': '/a/../b', 'labels': {'gpu': 'yes'}, 'name': None}
    limits = {'cpuMs': 1, 'memoryBytes': 3 * 2**29}
    assert to_job_options(given) == {'limits': limits, 'read': ['/b'], 'placement': {'gpu': ['yes']}}
    with pytest.raises(ValueError, match='2G'):
        parse_size('much')


def test_the_active_span_becomes_a_header(monkeypatch):
    assert get_trace_headers() == {}
    context = SimpleNamespace(is_valid=True, trace_id=10, span_id=11, trace_flags=1)
    span = SimpleNamespace(get_span_context=lambda: context)
    monkeypatch.setitem(sys.modules, 'opentelemetry.trace', SimpleNamespace(get_current_span=lambda: span))
    assert get_trace_headers() == {'traceparent': f'00-{"a":0>32}-{"b":0>16}-01'}


@pytest.fixture(scope='module')
def openapi(cluster):
    return cluster._connection.call('GET', '/openapi.json')


def resolve(openapi, schema):
    return openapi['components']['schemas'][schema['$ref'].rpartition('/')[2]] if '$ref' in schema else schema


def check_model(openapi, model, schema):
    schema = resolve(openapi, schema)
    assert model.__required_keys__ <= set(schema['required'])
    for name, kind in typing.get_type_hints(model).items():
        field = resolve(openapi, schema['properties'][name])
        if issubclass(kind, dict):
            check_model(openapi, kind, field)
        else:
            assert field['type'] == {str: 'string', int: 'integer', bool: 'boolean'}[kind], name


def test_the_models_agree_with_the_openapi_document(openapi):
    def get_reply(path, method):
        return resolve(
            openapi, openapi['paths'][path][method]['responses']['200']['content']['application/json']['schema']
        )

    check_model(openapi, models.Node, get_reply('/v1/nodes', 'get')['properties']['nodes']['items'])
    check_model(openapi, models.JobView, get_reply('/v1/jobs/{id}', 'get'))
    check_model(openapi, models.LockView, get_reply('/v1/locks/{name}', 'put'))


def test_the_paths_are_in_the_openapi_document(openapi):
    source = ''.join(path.read_text() for path in Path(das_node.__file__).parent.glob('*.py'))
    used = set(re.findall(r"'(/v1/[^'?]*)", source))
    known = {re.sub(r'{.*?}', '{}', path) for path in openapi['paths']}
    assert len(used) > 8 and {re.sub(r'{.*?}', '{}', path) for path in used} <= known
