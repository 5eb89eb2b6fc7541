"""Agreeing with a real cluster."""

import os
import re
import typing
from pathlib import Path

import pytest

import das_node
from das_node import Cluster, NoPython, NotReachable, Refused
from das_node._client.api import models
from das_node._client.jobs import sandbox

NOWHERE = 'http://127.0.0.1:1'


def test_the_next_node_is_used_and_a_wrong_token_is_refused(cluster):
    assert Cluster(f'{NOWHERE},{os.environ["DAS_URL"]}').slots == cluster.slots > 0
    with pytest.raises(NotReachable, match=NOWHERE):
        Cluster(NOWHERE)
    with pytest.raises(Refused) as refusal:
        Cluster(token='wrong')
    assert refusal.value.code == 'UNAUTHORIZED'


def test_another_python_is_refused_before_anything_is_sent(cluster, monkeypatch):
    monkeypatch.setattr(sandbox, 'PYTHON', '3.1')
    with (
        Cluster(sandbox=True) as other,
        pytest.raises(NoPython, match=r'this is Python 3\.1, the nodes have 3\.\d+; use venv='),
    ):
        other.submit(abs, 1)


@pytest.fixture(scope='module')
def openapi(cluster):
    return cluster._connection.call('GET', '/openapi.json')


def resolve(openapi, schema):
    return openapi['components']['schemas'][schema['$ref'].rpartition('/')[2]] if '$ref' in schema else schema


def check_model(openapi, model, schema):
    schema = resolve(openapi, schema)
    types = {str: 'string', int: 'integer', bool: 'boolean', list[str]: 'array', dict[str, int]: 'object'}
    types[dict[str, typing.Any]] = 'object'
    assert model.__required_keys__ <= set(schema['required'])
    for name, kind in typing.get_type_hints(model).items():
        field = resolve(openapi, schema['properties'][name])
        if hasattr(kind, '__required_keys__'):
            check_model(openapi, kind, field)
        elif kind == list[models.Annotation]:
            variants = resolve(openapi, field['items'])['oneOf']
            assert set(typing.get_type_hints(models.Annotation)) <= {
                key for one in variants for key in one['properties']
            }
        else:
            assert field['type'] == types[kind], name


def test_the_models_agree_with_the_openapi_document(openapi):
    def get_reply(path, method):
        return resolve(
            openapi, openapi['paths'][path][method]['responses']['200']['content']['application/json']['schema']
        )

    check_model(openapi, models.Node, get_reply('/v1/nodes', 'get')['properties']['nodes']['items'])
    check_model(openapi, models.JobView, get_reply('/v1/jobs/{id}', 'get'))
    check_model(openapi, models.LockView, get_reply('/v1/locks/{name}', 'put'))


def test_the_paths_are_in_the_openapi_document(openapi):
    source = ''.join(path.read_text() for path in Path(das_node.__file__).parent.rglob('*.py'))
    used = set(re.findall(r"'(/v1/[^'?]*)", source))
    known = {re.sub(r'{.*?}', '{}', path) for path in openapi['paths']}
    assert len(used) > 8 and {re.sub(r'{.*?}', '{}', path) for path in used} <= known
