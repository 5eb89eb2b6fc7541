"""Completes the traceback of a call. The worker names the call, and the client adds what only it knows."""

from __future__ import annotations

import linecache
import re
import reprlib
from collections.abc import Mapping, Sequence
from functools import partial

from .errors import RemoteTraceback
from .inherited import run_filtered

CALL_CHARS_MAX = 300
# A frame that no source line follows. The frames of an exception group begin with bars.
BARE_FRAME = re.compile(r'^([ |]*)  File "(.+)", line (\d+), in .+\n(?!\1    )', re.MULTILINE)


def format_call(function: object, args: Sequence[object], kwargs: Mapping[str, object]) -> str:
    """Returns a short text such as `fit('a.csv', depth=3)`."""
    while isinstance(function, partial):
        function = function.args[1] if function.func is run_filtered else function.func
    try:
        short = reprlib.Repr()
        short.maxstring = short.maxother = CALL_CHARS_MAX // 3
        texts = [*map(short.repr, args[:20]), *(f'{name}={short.repr(value)}' for name, value in kwargs.items())]
        name, arguments = getattr(function, '__name__', type(function).__name__), ' '.join(', '.join(texts).split('\n'))
    except BaseException:
        name, arguments = type(function).__name__, '...'
    return f'{name}({arguments[:CALL_CHARS_MAX]}{"..." * (len(arguments) > CALL_CHARS_MAX)})'


def add_source_lines(trace: str) -> str:
    """Adds the lines that the worker could not read, such as the lines of a notebook's cell."""

    def complete(frame: re.Match[str]) -> str:
        line = linecache.getline(frame[2], int(frame[3])).strip()
        return f'{frame[0]}{frame[1]}    {line}\n' if line else frame[0]

    return BARE_FRAME.sub(complete, trace)


def name_item(error: BaseException, index: int) -> None:
    """Adds the position of a call in its `map` to the traceback from the worker."""
    if isinstance(cause := error.__cause__, RemoteTraceback):
        cause.args = (f'Item {index} of the map:\n{cause.args[0]}',)
