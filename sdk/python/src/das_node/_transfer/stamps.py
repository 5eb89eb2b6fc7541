"""Finds out whether a value has changed, much faster than pickling it again."""

from __future__ import annotations

import dis
import sys
from collections.abc import Iterable
from contextvars import ContextVar
from enum import Enum
from functools import lru_cache, partial
from operator import is_
from types import BuiltinFunctionType, CodeType, FunctionType, MethodDescriptorType, ModuleType
from typing import Any

from . import internals
from .namespace import MAIN, MISSING
from .reducers import CACHED_FUNCTION, has_name, read_member

ATOMS = frozenset({type(None), bool, int, float, complex, str, bytes, range})
CONTAINERS = frozenset({tuple, list, set, frozenset})
CONSTANTS = ATOMS | {object, CodeType, ContextVar, ModuleType, MethodDescriptorType}
# Above this number of parts, pickling is faster.
PARTS_MAX = 1000


def take_stamp(values: list[Any]) -> list[Any] | None:
    """Returns the objects of which the values consist. Returns None if a change could go unnoticed."""
    parts, seen = list(values), set()
    for part in parts:
        if type(part) not in CONSTANTS and id(part) not in seen:
            seen.add(id(part))
            children = _list_children(part)
            if children is None or len(parts) + len(children) > PARTS_MAX:
                return None
            parts += children
            parts.append(MISSING)
    return parts


def is_same(old: list[Any] | None, new: list[Any] | None) -> bool:
    """Compares two stamps."""
    return old is not None and new is not None and len(old) == len(new) and all(map(is_, old, new))


def _list_children(value: Any) -> Any:
    kind = type(value)
    if kind is FunctionType:
        return [value.__code__, *list_captured(value), *read_loose_globals(value).values()] if _is_copied(value) else ()
    if kind in CONTAINERS:
        return value
    if kind is dict:
        return [*value, *value.values()] if len(value) < PARTS_MAX else None
    if isinstance(value, type):
        return [*value.__bases__, *_list_attributes(value)] if _is_copied(value) else ()
    if kind is partial:
        return value.func, value.args, value.keywords
    if kind is BuiltinFunctionType:
        return (value.__self__,)
    if wrapped := list_wrapped(value):
        return wrapped
    if isinstance(value, Enum):
        return read_member(value).values() if _is_copied(kind) else ()
    return () if kind.__name__ == '_tuplegetter' else None


def _is_copied(value: Any) -> bool:
    return value.__module__ == MAIN or not has_name(value)


def _list_attributes(kind: type) -> Iterable[object]:
    """Omits the bookkeeping of Python, such as `__dataclass_fields__`."""
    for name, value in vars(kind).items():
        if (
            type(value) is FunctionType
            or type(value) in ATOMS
            or not (name[0] == name[-1] == '_' or name == '_abc_impl')
        ):
            yield value


def list_wrapped(value: Any) -> list[Any]:
    """Returns the functions inside a property or a similar wrapper."""
    if type(value) is property:
        return [value.fget, value.fset, value.fdel]
    if type(value) in (classmethod, staticmethod):
        return [value.__func__]
    return [value.__wrapped__] if type(value) is CACHED_FUNCTION else []


def list_captured(function: FunctionType) -> list[Any]:
    """Returns the values that belong to a function itself: its defaults, its attributes and its closure."""
    values = [*(function.__defaults__ or ()), *(function.__kwdefaults__ or {}).values(), *vars(function).values()]
    for cell in function.__closure__ or ():
        try:
            values.append(cell.cell_contents)
        except ValueError:
            values.append(MISSING)
    return values


def read_loose_globals(function: FunctionType) -> dict[str, Any]:
    """Returns the global variables of a function that belong to no module, as after `exec` or under a profiler."""
    variables = function.__globals__
    if getattr(sys.modules.get(variables.get('__name__', '')), '__dict__', None) is variables:
        return {}
    return {name: variables[name] for name in internals.list_copied_globals(function.__code__) if name in variables}


def is_stateless(value: Any, depth: int = 8) -> bool:
    """Returns whether no call can change a value. The state of a function with a name belongs to its module."""
    kind = type(value)
    if kind in CONSTANTS or isinstance(value, (type, Enum)) or (callable(value) and has_name(value)):
        return True
    if kind is FunctionType and not _assigns_to_closure(value.__code__):
        parts = list_captured(value)
    elif kind is partial:
        parts = [value.func, *value.args, *value.keywords.values()]
    elif kind is BuiltinFunctionType:
        parts = [value.__self__]
    elif kind in (tuple, frozenset):
        parts = value
    else:
        return getattr(kind, '_is_shared_by_calls', False)
    return depth > 0 and all(is_stateless(part, depth - 1) for part in parts)


@lru_cache(maxsize=1024)
def _assigns_to_closure(code: CodeType) -> bool:
    assigned = {step.argval for step in dis.get_instructions(code) if step.opname in ('STORE_DEREF', 'DELETE_DEREF')}
    nested = (constant for constant in code.co_consts if isinstance(constant, CodeType))
    return bool(code.co_freevars) and (
        not assigned.isdisjoint(code.co_freevars) or any(map(_assigns_to_closure, nested))
    )
