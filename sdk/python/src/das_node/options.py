"""Translates keyword arguments into the options of a job, and compares the interpreters of the nodes."""

from __future__ import annotations

import os
import re
from collections.abc import Mapping, Sequence
from typing import Any

from .errors import NoPython
from .models import Node


def to_job_options(given: Mapping[str, Any]) -> dict[str, Any]:
    """Returns the fields of a submission. Names in snake case become camel case, and None selects the default."""
    options = {_to_camel_case(name): value for name, value in given.items() if value is not None}
    if 'limits' in options:
        options['limits'] = {_to_camel_case(name): value for name, value in options['limits'].items()}
    if 'memory' in options:
        options.setdefault('limits', {})['memoryBytes'] = parse_size(options.pop('memory'))
    if 'venv' in options:
        options['venv'] = _to_absolute(options['venv'])
    for name in options.keys() & {'read', 'write', 'include'}:
        options[name] = [_to_absolute(path) for path in _to_list(options[name])]
    if 'env' in options and not isinstance(options['env'], Mapping):
        options['env'] = {name: os.environ[name] for name in _to_list(options['env'])}
    if 'labels' in options:
        options['placement'] = {name: _to_list(values) for name, values in options.pop('labels').items()}
    return options


def parse_size(size: int | str) -> int:
    """Returns the bytes of a size such as `512M` or `2GB`. The units are powers of 1024."""
    match = re.fullmatch(r'(\d+(?:\.\d+)?) ?([KMGT]?)(?:I?B)?', str(size).upper())
    if match is None:
        raise ValueError(f"memory must be a number of bytes or a size such as '2G', not {size!r}")
    return int(float(match[1]) * 1024 ** ' KMGT'.index(match[2] or ' '))


def list_fitting(nodes: Sequence[Node], version: str) -> list[Node]:
    """Returns the nodes whose own interpreter has a version such as `3.11`."""
    return [node for node in nodes if f'{node.get("python")}.'.startswith(f'{version}.')]


def explain_no_python(nodes: Sequence[Node], version: str) -> NoPython:
    """Returns the error for a cluster in which no node has this version."""
    versions = sorted({'.'.join(node['python'].split('.')[:2]) for node in nodes if 'python' in node})
    theirs = ' or '.join(versions)
    hint = f'use venv=… or run this with {theirs}' if versions else 'run `das doctor` on a node'
    return NoPython(f'this is Python {version}, the nodes have {theirs or "none"}', hint=hint)


def count_slots(nodes: Sequence[Node]) -> int:
    """Returns the slots of the nodes that accept work."""
    return sum(node['slots'] for node in nodes if not node.get('drained'))


def _to_camel_case(name: str) -> str:
    return re.sub(r'_([a-z])', lambda match: match[1].upper(), name)


def _to_absolute(path: str | os.PathLike[str]) -> str:
    return os.path.abspath(os.path.expanduser(path))


def _to_list(value: Any) -> list[Any]:
    return [value] if isinstance(value, (str, os.PathLike)) else list(value)
