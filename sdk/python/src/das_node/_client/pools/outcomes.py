"""Turns the outcomes of calls into values and exceptions."""

from __future__ import annotations

import io
import linecache
import pickle
import re
import sys
from base64 import b64decode
from collections.abc import Callable, Mapping
from typing import Any, NamedTuple

from das_node._client.jobs.output import Cell, warn_again
from das_node._transfer import wire
from das_node._transfer.logs import deliver_records
from das_node._transfer.lost_state import read_state_changes
from das_node._transfer.secrets import reveal
from das_node.errors import RemoteError, RemoteTraceback

from .inbox import Inbox

# A frame that no source line follows. The frames of an exception group begin with bars.
BARE_FRAME = re.compile(r'^([ |]*)  File "(.+)", line (\d+), in .+\n(?!\1    )', re.MULTILINE)


class ChunkOutcome(NamedTuple):
    """The first calls of a chunk. `errors` has the exceptions by position, and `size` suits further such calls."""

    size: int
    values: list[Any]
    errors: dict[int, BaseException]
    # The message and `after` of the `Retry` with which the next call has asked for a pause.
    pause: tuple[str, float | None] | None = None


def decode_outcome(
    text: str, store: Inbox, cell: Cell = None, secrets: Mapping[str, str] | None = None
) -> tuple[Any, BaseException | None]:
    """Returns the result and the exception of a call. A result that cannot be unpickled becomes an exception.

    Raises the warnings of the call again. In a notebook, they appear under `cell`. Its log records reach the handlers.
    `secrets` are the variables whose values the worker has masked.
    """
    if secrets and text[0] in (wire.REPORT_MARK, wire.ERROR_MARK):
        with reveal(secrets):
            return decode_outcome(text, store, cell)
    if text[0] == wire.REPORT_MARK:
        return _decode_reported(text, store, cell)
    try:
        if text[0] != wire.ERROR_MARK:
            return wire.decode(text, store.load), None
        pickled, type_name, message, trace = wire.decode(text[1:], store.load)
    except BaseException as error:
        return None, error
    try:
        raised = pickled and wire.decode(pickled, store.load)
    except BaseException:
        raised = None
    trace = add_source_lines(trace)
    if not isinstance(raised, BaseException):
        raised = RemoteError(f'{type_name}: {message}', type_name=type_name, traceback=trace)
    BaseException.__setattr__(raised, '__cause__', RemoteTraceback(trace))
    return None, raised


def decode_chunk(text: str, decode: Callable[[str], tuple[Any, BaseException | None]]) -> ChunkOutcome:
    """Returns the outcomes of a chunk. `decode` gets those that are text."""
    size, values, pause = wire.decode(text[1:], str.encode)
    return _to_chunk_outcome(size, values, decode)._replace(pause=pause)


def decode_crashed_chunk(
    pieces: str, crash: BaseException, decode: Callable[[str], tuple[Any, BaseException | None]]
) -> ChunkOutcome:
    """Returns the outcomes that a chunk had recorded when its process ended, and `crash` for the call after them."""
    recorded, values = b64decode(pieces), []
    stream = io.BytesIO(recorded)
    while stream.tell() < len(recorded):
        values.append(pickle.load(stream))
    outcome = _to_chunk_outcome(len(values) + 1, [*values, None], decode)
    outcome.errors[len(values)] = crash
    return outcome


def _to_chunk_outcome(
    size: int, values: list[Any], decode: Callable[[str], tuple[Any, BaseException | None]]
) -> ChunkOutcome:
    errors = {}
    for position, outcome in enumerate(values) if str in map(type, values) else ():
        if isinstance(outcome, str):
            values[position], error = decode(outcome)
            errors.update({} if error is None else {position: error})
    return ChunkOutcome(size, values, errors)


def _decode_reported(text: str, store: Inbox, cell: Cell) -> tuple[Any, BaseException | None]:
    _, report, outcome = text.split(wire.REPORT_MARK)
    value, error = decode_outcome(outcome, store)
    try:
        warned, state_changes, records = wire.decode(report, store.load) if report else ([], [], [])
        if records:
            deliver_records(records)
        read_state_changes(state_changes)
        for pickled, base, message, file, line, times, module, imported in warned:
            # A module that this process has imported has warned here already.
            if imported not in sys.modules:
                warning = decode_outcome(pickled, store)[0] if pickled else None
                warn_again(warning if isinstance(warning, Warning) else base(message), file, line, module, times, cell)
    except Exception as raised:
        # The caller has added a filter with the action `error` after it made the call.
        return None, error or raised
    return value, error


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
