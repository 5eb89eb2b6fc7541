"""Runs the calls of a `map` with `batch_size`. The cluster forms the batches, and each input stays one of its items."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from contextlib import AbstractContextManager
from typing import Any

from das_node import worker
from das_node._transfer import wire
from das_node._transfer.contexts import leave_context
from das_node._transfer.shared_arrays import NotShared
from das_node._transfer.streams import parse_stream

from .job import (
    NO_GUARD,
    add_report,
    call_function,
    describe,
    encode_masked,
    encode_returned,
    load_arguments,
    load_function,
    run_item,
)
from .retries import has_retry


def run_input(given: str | list[str], guard: AbstractContextManager[None] = NO_GUARD) -> object:
    """Returns the outcome of an item, or the outcomes of a batch."""
    if isinstance(given, str):
        return run_item(given, guard)
    resent = [item for item in given if item[-1] == wire.REPEAT_MARK]
    worker._resent_items.extend(resent)
    try:
        outcomes = _run_batch([item.removesuffix(wire.REPEAT_MARK).split(' ') for item in given], guard)
    finally:
        for item in resent:
            worker._resent_items.remove(item)
    return [f'{outcome} {worker.node}' if isinstance(outcome, str) else outcome for outcome in outcomes]


def _run_batch(calls: list[list[str]], guard: AbstractContextManager[None]) -> list[str | BaseException]:
    """An exception in the result fails its item in the cluster, which then retries it."""
    function_text, _, stream, index = calls[0]
    function = columns = None
    outcomes: list[str | BaseException]
    try:
        with guard:
            function = load_function(function_text)
            rows = [load_arguments(function, arguments)[0] for _, arguments, _, _ in calls]
        columns = [list(column) for column in zip(*rows)]
        returned = call_function(function, columns, {}, guard, parse_stream(stream), int(index))
        with guard:
            values = _list_values(returned, len(calls))
        outcomes = [_encode(value, function, row) for value, row in zip(values, rows)]
    except NotShared:
        return [wire.SHARED_MARK] * len(calls)
    except BaseException as error:
        if has_retry(error):
            raise
        outcomes = [wire.ERROR_MARK + encode_masked(describe(error, function, columns, {}))] * len(calls)
    finally:
        leave_context()
    return [add_report(outcome) if isinstance(outcome, str) else outcome for outcome in outcomes]


def _list_values(returned: Any, count: int) -> list[object]:
    if returned is None:
        return [None] * count
    is_list = isinstance(returned, Iterable) and not isinstance(returned, (str, bytes, Mapping))
    values: list[object] = list(returned) if is_list else []
    if len(values) != count:
        result = f'a list of {len(values)}' if is_list else 'no list'
        advice = 'return a list with one element for each input, or None'
        raise TypeError(f'the function got a batch of {count}, but returned {result}; {advice}')
    return values


def _encode(value: object, function: object, args: object) -> str | BaseException:
    if not isinstance(value, BaseException):
        try:
            return encode_returned(value)
        except Exception as error:
            value = error
    return value if has_retry(value) else wire.ERROR_MARK + encode_masked(describe(value, function, args, {}))
