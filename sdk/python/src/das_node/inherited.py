"""Gives calls the settings of the caller that must act inside a call: filters that raise warnings, and the root logger."""

from __future__ import annotations

import builtins
import sys
import warnings
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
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


def describe_logging() -> dict[str, Any] | None:
    """Returns the levels of the loggers as JSON, with the handlers of the root logger that print. None without them."""
    logging: Any = sys.modules.get('logging')
    handlers = [
        {'stream': name, 'level': handler.level, 'format': _describe_format(handler.formatter)}
        for handler in (logging.root.handlers if logging else ())
        for name in ('stdout', 'stderr')
        if getattr(handler, 'stream', None) is getattr(sys, name)
    ]
    if not handlers:
        return None
    loggers = {**logging.root.manager.loggerDict, '': logging.root}
    levels = {name: logger.level for name, logger in loggers.items() if getattr(logger, 'level', 0) or not name}
    return {'handlers': handlers, 'levels': levels}


def _describe_format(formatter: Any) -> list[str | None]:
    import logging

    # The format of another class can have fields that only this class knows.
    if type(formatter) is not logging.Formatter:
        return [formatter and logging.BASIC_FORMAT]
    styles: dict[type, str] = {logging.StrFormatStyle: '{', logging.StringTemplateStyle: '$'}
    return [formatter._fmt, formatter.datefmt, styles.get(type(formatter._style), '%')]


def adopt_logging(described: Mapping[str, Any]) -> None:
    """Runs in a worker. Applies the result of `describe_logging`."""
    import logging

    ours: list[logging.Handler] = []

    def is_needed(record: logging.LogRecord) -> bool:
        """A module can add its handler again when the worker imports it."""
        return all(one in ours for one in logging.root.handlers if type(one) is logging.StreamHandler)

    for name, level in described['levels'].items():
        logging.getLogger(name).setLevel(level)
    for one in described['handlers']:
        ours.append(handler := logging.StreamHandler(getattr(sys, one['stream'])))
        handler.setLevel(one['level'])
        handler.addFilter(is_needed)
        with suppress(ValueError):
            handler.setFormatter(logging.Formatter(*one['format']))
        logging.root.addHandler(handler)
