"""Gives calls the filters of the caller that turn warnings into exceptions, because these must act inside a call."""

from __future__ import annotations

import builtins
import warnings
from collections.abc import Callable, Sequence
from functools import cache
from typing import Any, cast


def describe_filters() -> list[Any]:
    """Returns the filters with which a call raises the warnings that this process would raise now. Usually, none."""
    filters: list[Any] = list(warnings.filters)
    while filters and filters[-1][0] != 'error':
        filters.pop()
    # The caller applies the other actions itself. A worker may be unable to import a category, so it gets the name.
    return [
        (action if action in ('error', 'ignore') else 'always', message, (kind.__module__, kind.__qualname__), *place)
        for action, message, kind, *place in filters
    ]


def run_filtered(named: Sequence[Any], function: Callable[..., Any], /, *args: Any, **kwargs: Any) -> Any:
    """Runs in a worker. The filters that the worker has added itself take precedence, as after a fork."""
    added = [(action, message, _find_category(*name), *place) for action, message, name, *place in named]
    filters = cast('list[Any]', warnings.filters)
    filters[-1:-1] = added
    try:
        return function(*args, **kwargs)
    finally:
        filters[:] = [entry for entry in filters if not any(entry is ours for ours in added)]


class _ByName(type):
    """A class of this type stands for all classes with its name."""

    def __subclasscheck__(cls, other: type) -> bool:
        return any((kind.__module__, kind.__qualname__) == (cls.__module__, cls.__qualname__) for kind in other.__mro__)


@cache
def _find_category(module: str, name: str) -> Any:
    if module == 'builtins':
        return getattr(builtins, name)
    return _ByName(name, (Warning,), {'__module__': module, '__qualname__': name})
