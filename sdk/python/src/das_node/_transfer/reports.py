"""Collects what the caller must see before the outcome of a call: its warnings, its log records, and whether it printed.

The caller applies its own filters to the warnings. Only those that raise an exception must act inside the call.
The printed text itself travels in the log of the job. A call that neither prints nor warns runs no code of this module.
"""

from __future__ import annotations

import builtins
import os
import sys
import threading
import traceback
import warnings
from collections.abc import Callable, Sequence
from contextlib import suppress
from functools import cache, partial
from typing import Any, TextIO, cast

from das_node.errors import DasWarning

from . import wire

# Number of different warnings of one call. Further ones are printed.
WARNINGS_MAX = 100
# Number of log records of one call. Further ones are counted and dropped.
RECORDS_MAX = 10_000
# `_IONBF` of the C library.
UNBUFFERED = 2

# The warnings since the last report, each with its count and modules. The key None means that something was printed.
pending: dict[tuple[type[Warning], str, str, int] | None, list[Any]] = {}
_state_changes: list[object] = []
_records: list[object] = []
_dropped = 0
_taking = threading.Lock()


def add_state_change(state_change: object) -> None:
    """Adds a finding of `lost_state` to the next report."""
    _state_changes.append(state_change)
    pending[None] = []


def add_record(record: object) -> None:
    """Adds a log record to the next report, or counts it if the report is full."""
    global _dropped
    if len(_records) < RECORDS_MAX:
        _records.append(record)
    else:
        _dropped += 1
    pending[None] = []


def start_reporting() -> None:
    """Records all warnings of this process, because the filters of the caller decide which of them appear."""
    warnings.resetwarnings()
    warnings.simplefilter('always')
    warnings.showwarning = partial(_record_warning, os.getpid(), warnings.showwarning)
    _watch_streams()
    # C would keep its output for a pipe in a buffer, which is lost when the worker is stopped.
    with suppress(ImportError, OSError, ValueError):
        import ctypes

        libc = ctypes.CDLL(None)
        libc.setvbuf(ctypes.c_void_p.in_dll(libc, 'stdout'), None, UNBUFFERED, ctypes.c_size_t(0))


def take_report(encode_warning: Callable[[Warning, str], str | None], encode: Callable[[object], str]) -> str:
    """Returns the text that precedes the outcome, and starts the next report."""
    global _dropped
    taken = [(key, pending.pop(key, None)) for key in list(pending)]
    _watch_streams()
    warned = []
    for key, entry in taken:
        if key and entry:
            (category, message, file, line), (warning, times, *modules) = key, entry
            base = next(kind for kind in category.__mro__ if kind.__module__ == 'builtins')
            warned.append((encode_warning(warning, message), base, message, file, line, times, *modules))
    dropped, _dropped = _dropped, 0
    if dropped:
        message = f'your handlers get only the first {RECORDS_MAX:,} log records of a call; {dropped:,} were dropped. '
        message += 'Raise the level of the logger, or let the call write its own file'
        warned.append((None, DasWarning, message, __file__, 1, 1, __name__, None))
    parts = (warned, _take_all(_state_changes), _take_all(_records))
    return wire.REPORT_MARK + (encode(parts) if any(parts) else '') + wire.REPORT_MARK


def _take_all(entries: list[object]) -> list[object]:
    """Other threads can add entries at the same time."""
    with _taking:
        taken = entries[:]
        del entries[: len(taken)]
    return taken


def _record_warning(
    pid: int, show: Callable[..., None], warning: Any, category: type[Warning], file: str, line: int, *more: Any
) -> None:
    key = (category, str(warning), file, line)
    # A process that the call has forked sends no report.
    if os.getpid() != pid or (key not in pending and len(pending) >= WARNINGS_MAX):
        return show(warning, category, file, line, *more)
    entry = pending.get(key) or pending.setdefault(key, [warning, 0, *_find_modules(file)])
    entry[1] += 1


def _find_modules(file: str) -> tuple[str, str | None]:
    """Returns the module of a warning, which filters match, and the module that is being imported, if there is one."""
    frames = [frame for frame, _ in traceback.walk_stack(sys._getframe())]
    named = (frame.f_globals.get('__name__', '<string>') for frame in frames if frame.f_code.co_filename == file)
    specs = (frame.f_globals.get('__spec__') for frame in frames if frame.f_code.co_name == '<module>')
    importing = (spec.name for spec in specs if spec and getattr(spec, '_initializing', False))
    return str(next(named, file.removesuffix('.py'))), next(importing, None)


def _watch_streams() -> None:
    for stream in (sys.__stdout__, sys.__stderr__):
        if stream is not None:
            vars(stream).setdefault('write', partial(_write_first, stream))


def _write_first(stream: TextIO, text: str) -> int:
    """Replaces `write` only until its first use, so that further output costs nothing."""
    pending[None] = []
    vars(stream).pop('write', None)
    return type(stream).write(stream, text)


def describe_filters() -> list[Any]:
    """Runs in the caller. Returns the filters with which a call raises the warnings that this process would raise now."""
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
