"""Translates keyword arguments into the options of a job."""

from __future__ import annotations

import os
import re
from collections.abc import Container, Mapping, Sequence
from datetime import datetime, timedelta, timezone
from difflib import get_close_matches
from typing import Any

from das_node._client.api.models import Node
from das_node.errors import warn

from .keywords import FIELDS, Options


def check_keywords(keywords: Mapping[str, Any]) -> dict[str, Any]:
    """Returns the keywords that are not None. Raises `TypeError` for an unknown one, and `ValueError` for a wrong value."""
    known = [*Options.__annotations__, *FIELDS]
    for name in keywords:
        if name == 'batch_size':
            raise TypeError(
                'batch_size changes the arguments of one function, so pass it to Cluster.map or Cluster.run'
            )
        if name in ('delay', 'start_at'):
            raise TypeError(f'{name} applies to a whole job, so pass it to Cluster.run or Cluster.enqueue')
        if name not in known:
            advice = ''.join(f'did you mean {similar!r}? ' for similar in get_close_matches(name, known, 1))
            raise TypeError(f'unexpected keyword argument {name!r}; {advice}help(das_node.Options) lists all')
    given = {name: value for name, value in keywords.items() if value is not None}
    if given.get('max_workers', 1) <= 0:
        raise ValueError('max_workers must be greater than 0')
    if given.get('retries', 0) < 0:
        raise ValueError('retries must not be negative')
    return given


def check_batch_size(size: object) -> dict[str, int]:
    """Returns the keyword, unless it is None. Raises `ValueError`. The cluster checks the upper limit."""
    if size is None:
        return {}
    if type(size) is not int or size < 1:
        raise ValueError(f'batch_size must be an integer greater than 0, not {size!r}')
    return {'batch_size': size}


def to_job_options(given: Mapping[str, Any]) -> dict[str, Any]:
    """Returns the fields of a submission. A name that is no keyword becomes camel case, and the cluster checks it."""
    options: dict[str, Any] = {}
    for name, value in given.items():
        path, unit = FIELDS.get(name) or (_to_camel_case(name), 'paths' if name == 'include' else '')
        group, _, field = path.rpartition('.')
        if value is not None:
            (options.setdefault(group, {}) if group else options)[field] = _convert(name, unit, value)
    return options


def merge_options(defaults: Mapping[str, Any], given: Mapping[str, Any]) -> dict[str, Any]:
    """Returns the fields of a submission. A given limit replaces only the default of the same limit."""
    return {**defaults, **given, 'limits': {**defaults.get('limits', {}), **given.get('limits', {})}}


def _convert(name: str, unit: str, value: Any) -> Any:
    if unit == 'duration':
        seconds = value.total_seconds() if isinstance(value, timedelta) else value
        if not isinstance(seconds, (int, float)):
            raise TypeError(f'{name} must be a number of seconds, not {value!r}')
        # A delay is often the distance to a time, which can have passed.
        return round((max(seconds, 0) if name == 'delay' else seconds) * 1000)
    if unit == 'time':
        return _format_time(name, value)
    if unit == 'size':
        return parse_size(value, name)
    if unit == 'path':
        return _to_absolute(value)
    if unit == 'paths':
        return [_to_absolute(path) for path in _to_list(value)]
    if unit == 'labels':
        return {label: _to_list(values) for label, values in value.items()}
    if unit == 'variables' and not isinstance(value, Mapping):
        return _read_variables(_to_list(value))
    return value


def _format_time(name: str, value: object) -> str:
    if not isinstance(value, datetime):
        raise TypeError(f'{name} must be a datetime, not {value!r}')
    if value.utcoffset() is None:
        raise ValueError(f'{name} needs a time zone; give the datetime a tzinfo, or call .astimezone() for local time')
    return value.astimezone(timezone.utc).isoformat()


def _read_variables(names: Sequence[str]) -> dict[str, str]:
    """A variable can be optional, so a missing one causes only a warning."""
    for name in names:
        if name not in os.environ:
            warn(f'env= names {name}, but this program has no such environment variable')
    return {name: os.environ[name] for name in names if name in os.environ}


def parse_size(size: int | str, name: str = 'the size') -> int:
    """Returns the bytes of a size such as `512M` or `2GB`. The units are powers of 1024."""
    match = re.fullmatch(r'(\d+(?:\.\d+)?) ?([KMGT]?)(?:I?B)?', str(size).upper())
    if match is None:
        raise ValueError(f"{name} must be a number of bytes or a size such as '2G', not {size!r}")
    return int(float(match[1]) * 1024 ** ' KMGT'.index(match[2] or ' '))


def count_slots(nodes: Sequence[Node], named: Container[str] = ()) -> int:
    """Returns the slots of the nodes that accept work. A reserved node counts only if it is `named`."""
    offered = (node for node in nodes if not node.get('isReserved') or node['name'] in named)
    return sum(node['slots'] for node in offered if not node.get('drained'))


def _to_camel_case(name: str) -> str:
    return re.sub(r'_([a-z])', lambda match: match[1].upper(), name)


def _to_absolute(path: str | os.PathLike[str]) -> str:
    return os.path.abspath(os.path.expanduser(path))


def _to_list(value: Any) -> list[Any]:
    return [value] if isinstance(value, (str, os.PathLike)) else list(value)
