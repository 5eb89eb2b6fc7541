"""Gives calls the loggers of the caller. Both sides use this module.

A handler that only prints has a twin in the worker, so its lines appear while the call runs, in order with `print`. All
other handlers stay in the caller, and get the records of a call before its outcome.
"""

from __future__ import annotations

import os
import pickle
import sys
from collections.abc import Iterable, Mapping
from contextlib import suppress
from typing import Any, NamedTuple

from . import reports

# The name of the logger whose handlers get a record, and the attributes of the record.
Record = tuple[str, dict[str, Any]]
WARNING = 30


class Described(NamedTuple):
    """A logger of the caller."""

    level: int = 0
    propagate: bool = True
    disabled: bool = False
    # The stream, the level and the arguments of the formatter, for each handler that only prints.
    printers: tuple[tuple[str, int, tuple[Any, ...]], ...] = ()
    # The lowest level of the other handlers, if there are any.
    forwarded_level: int | None = None
    targets: tuple[object, ...] = ()
    # The level of `logging.disable`. Only the root has it.
    disabled_level: int = 0


def describe_loggers(logging: Any) -> dict[str, Described]:
    """Returns the loggers that the program has configured. The name of the root is empty."""
    described, has_filters = {}, _has_filters(logging)
    for name, logger in [('', logging.root), *_list_loggers(logging)]:
        if logger.level or logger.handlers or logger.disabled or not (name and logger.propagate):
            printers, others = _split_handlers(logging, logger, has_filters)
            described[name] = Described(
                logger.level,
                logger.propagate,
                logger.disabled,
                tuple((_name_stream(one), one.level, _describe_format(logging, one.formatter)) for one in printers),
                min((one.level for one in others), default=None),
                tuple(map(_describe_target, printers + others)),
                0 if name else logger.manager.disable,
            )
    return {name: one for name, one in described.items() if one != _get_default(name)}


def _get_default(name: str) -> Described:
    return Described(0 if name else WARNING)


def _list_loggers(logging: Any) -> list[tuple[str, Any]]:
    return [entry for entry in list(logging.root.manager.loggerDict.items()) if isinstance(entry[1], logging.Logger)]


def _has_filters(logging: Any) -> bool:
    return bool(logging.root.filters) or any(logger.filters for _, logger in _list_loggers(logging))


def _split_handlers(logging: Any, logger: Any, has_filters: bool) -> tuple[list[Any], list[Any]]:
    """Returns the handlers that only print, and the others. Filters and subclasses are code, which stays in the caller."""
    handlers = [one for one in logger.handlers if type(one) is not logging.NullHandler]
    printers = [
        one
        for one in handlers
        if type(one) is logging.StreamHandler and _name_stream(one) and not (has_filters or one.filters)
        if one.formatter is None or type(one.formatter) is logging.Formatter
    ]
    return printers, [one for one in handlers if one not in printers]


def _name_stream(handler: Any) -> str:
    return next((name for name in ('stdout', 'stderr') if getattr(handler, 'stream', 0) is getattr(sys, name)), '')


def _describe_target(handler: Any) -> object:
    return type(handler).__qualname__, _name_stream(handler) or os.path.basename(getattr(handler, 'baseFilename', ''))


def _describe_format(logging: Any, formatter: Any) -> tuple[Any, ...]:
    styles = {logging.StrFormatStyle: '{', logging.StringTemplateStyle: '$'}
    return (formatter._fmt, formatter.datefmt, styles.get(type(formatter._style), '%'), False) if formatter else ()


def deliver_records(records: Iterable[Record]) -> None:
    """Runs in the caller. Passes the records of a call to the handlers that have no twin."""
    import logging

    has_filters = _has_filters(logging)
    for name, attributes in records:
        record = logging.makeLogRecord(attributes)
        if logging.getLogger(record.name).filter(record):
            for handler in _split_handlers(logging, logging.getLogger(name), has_filters)[1]:
                if record.levelno >= handler.level:
                    handler.handle(record)


def adopt_loggers(logging: Any, loggers: Mapping[str, Described | None]) -> None:
    """Runs in a worker. Applies the result of `describe_loggers`. None restores the defaults of a logger."""
    for name, given in loggers.items():
        logger, described = logging.getLogger(name), given or _get_default(name)
        logger.setLevel(described.level)
        logger.propagate, logger.disabled = described.propagate, described.disabled
        logger.handlers = _create_handlers(logging, name, described)
        if not name:
            logging.disable(described.disabled_level)


def _create_handlers(logging: Any, name: str, described: Described) -> list[Any]:
    process = os.getpid()

    def forward(record: Any) -> None:
        # A process that the call has forked sends no report.
        if os.getpid() == process:
            reports.add_record((name, _flatten(logging, record)))
        else:
            print(logging.Formatter(logging.BASIC_FORMAT).format(record), file=sys.stderr)

    def mute_duplicates(_: object) -> bool:
        """A module can add its handler again when the worker imports it."""
        for other in logging.getLogger(name).handlers:
            if other not in handlers and _describe_target(other) in described.targets:
                other.setLevel(sys.maxsize)
        return True

    # This handler comes first, and sees the records of all levels.
    handlers = [logging.Handler()] if described.targets else []
    for first in handlers:
        first.emit = mute_duplicates
    for stream, level, arguments in described.printers:
        handlers.append(printer := logging.StreamHandler(getattr(sys, stream)))
        printer.setLevel(level)
        printer.setFormatter(logging.Formatter(*arguments))
    if described.forwarded_level is not None:
        handlers.append(forwarder := logging.Handler(described.forwarded_level))
        forwarder.emit = forward
    return list(handlers)


def _flatten(logging: Any, record: Any) -> dict[str, Any]:
    """Returns the attributes of a record in a form that survives pickling, as `QueueHandler` does."""
    try:
        message = record.getMessage()
    except Exception as error:
        message = f'{record.msg!r} % {record.args!r} failed: {error!r}'
    trace = record.exc_text or (record.exc_info and logging.Formatter().formatException(record.exc_info)) or None
    attributes = {**vars(record), 'msg': message, 'args': None, 'exc_info': None, 'exc_text': trace}
    return {name: _copy_or_describe(value) for name, value in attributes.items()}


def _copy_or_describe(value: object) -> object:
    if value is None or type(value) in (str, int, float):
        return value
    with suppress(Exception):
        return pickle.loads(pickle.dumps(value))
    return str(value)
