"""Gives a call the values that the context variables of the project have in its caller. Both sides use this.

A `ContextVar` has no importable name, so it travels as the way from a module of the project to it. All that have a value
are sent, because a hook of a library, such as an event of SQLAlchemy, can read one that the function never names.
"""

from __future__ import annotations

import pickle
import sys
import threading
from collections.abc import Iterator
from contextlib import suppress
from contextvars import ContextVar, Token, copy_context
from functools import lru_cache
from importlib import import_module
from types import BuiltinMethodType, CellType, FunctionType, SimpleNamespace
from typing import Any, NamedTuple, Optional

from . import namespace
from .unsent import Unsent

# The name of a module, followed by names of attributes, and by keys, each of which is in a tuple.
Route = tuple[Any, ...]
Assignment = Optional[tuple['ContextVar[Any]', object]]

# Limits of the search in one module, so that its data does not delay a call.
ELEMENTS_MAX = 1000
OBJECTS_MAX = 50_000
KEY_TYPES = (str, int)
LINKS = {FunctionType: '__closure__', CellType: 'cell_contents', BuiltinMethodType: '__self__'}


class ContextValue(NamedTuple):
    """Unpickles as the result of `load_assignment`."""

    route: Route
    name: str
    value: object


class _ThreadState(threading.local):
    tokens: tuple[Token[Any], ...] = ()


_thread = _ThreadState()


def read_context() -> list[ContextValue]:
    """Runs in the caller."""
    entries = copy_context().items()
    return [ContextValue(route, variable.name, value) for variable, value in entries if (route := find_route(variable))]


@lru_cache(maxsize=1024)
def find_route(variable: ContextVar[Any]) -> Route | None:
    """Runs in the caller. Python lists a module after those that it imports, so the first one found defines the variable."""
    # Workers do not need this module, and its import takes time.
    from .variables import is_in_program

    for name, module in sys.modules.copy().items():
        if module is sys.modules[namespace.MAIN] or not is_in_program(name):
            continue
        queue: list[tuple[Route, Any]] = [((name, key), value) for key, value in vars(module).copy().items()]
        seen = {id(vars(module).get('__builtins__'))}
        for route, value in queue:
            if value is variable:
                return route
            if id(value) not in seen and len(queue) < OBJECTS_MAX:
                seen.add(id(value))
                owner = value if issubclass(type(value), (type, FunctionType)) else type(value)
                queue += (((*route, step), part) for step, part in _list_parts(value, is_in_program(owner.__module__)))
    return None


def _list_parts(value: Any, is_of_project: bool) -> Iterator[tuple[object, object]]:
    kind = type(value)
    if kind in (dict, list, tuple) and len(value) <= ELEMENTS_MAX:
        entries = list(value.items() if kind is dict else enumerate(value))
        yield from (((key,), part) for key, part in entries if type(key) in KEY_TYPES)
    if kind in LINKS:
        # An empty cell has no content.
        with suppress(ValueError):
            yield LINKS[kind], getattr(value, LINKS[kind])
    if is_of_project or kind is SimpleNamespace:
        with suppress(AttributeError):
            yield from list(object.__getattribute__(value, '__dict__').items())
        for base in kind.__mro__:
            for name, slot in vars(base).items() if '__slots__' in vars(base) else ():
                if type(slot).__name__ == 'member_descriptor':
                    with suppress(AttributeError):
                        yield name, slot.__get__(value)


def follow_route(module: str, *steps: Any) -> Any:
    """Runs in a worker. Raises the errors of the import, and `LookupError` or `AttributeError` if the variable is missing."""
    value: Any = import_module(module)
    for step in steps:
        value = getattr(value, step) if isinstance(step, str) else value[step[0]]
    return value


def load_assignment(route: Route, name: str, pickled: bytes | str) -> Assignment:
    """Runs in a worker. A text in place of the pickle says why the value cannot travel. Each use of it then fails."""
    try:
        variable = follow_route(*route)
    except ModuleNotFoundError as error:
        # A sandbox has only the modules that its calls can import.
        if f'{route[0]}.'.startswith(f'{error.name}.'):
            return None
        raise
    if isinstance(pickled, bytes):
        try:
            return variable, pickle.loads(pickled)
        except Exception as error:
            pickled = str(error)
    if namespace.has_initializer and variable in copy_context():
        return None
    return variable, Unsent((route[0], name), pickled)


def enter_context(assignments: list[Assignment]) -> None:
    """Sets the variables for the call of this thread, until `leave_context`."""
    if assignments:
        _thread.tokens = tuple(variable.set(value) for variable, value in filter(None, assignments))


def leave_context() -> None:
    if tokens := _thread.tokens:
        _thread.tokens = ()
        for token in tokens:
            token.var.reset(token)
