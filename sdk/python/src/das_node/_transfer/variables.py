"""Finds the global variables that code uses, and decides which of them the caller sends.

Workers import modules themselves. The caller cannot know what the program has changed since its own import. So it sends
all variables of the project that code can reach, and `module_variables` compares them in the worker.
"""

from __future__ import annotations

import dis
import sys
import traceback
from collections.abc import Iterator
from enum import Enum
from functools import lru_cache
from pathlib import PurePath
from types import CodeType, FunctionType, ModuleType
from typing import Any

from das_node.errors import is_own_module

from .modules import is_installed
from .namespace import MAIN, MISSING, Key, read, read_attribute
from .reducers import MPMATH_CONTEXT, has_name
from .stamps import ATOMS, CONTAINERS, list_captured, list_wrapped

GLOBAL_STEPS = ('LOAD_GLOBAL', 'STORE_GLOBAL', 'DELETE_GLOBAL', 'LOAD_NAME')
# With these functions, code can use a variable of its own module, or of another one, without its name.
OWN_LOOKUPS = frozenset({'eval', 'exec', 'globals'})
MODULE_LOOKUPS = frozenset({'getattr', 'vars', '__dict__'})
PLAIN_CLASSES = (Enum, PurePath, ModuleType)


def is_in_program(module: object) -> bool:
    """Returns whether this is the name of the script or of a loaded module of the project."""
    return module == MAIN or (isinstance(module, str) and _is_own_file(module, read((module, '__file__'))))


@lru_cache(maxsize=4096)
def _is_own_file(module: str, file: object) -> bool:
    return isinstance(file, str) and file.endswith('.py') and not is_installed(file) and not is_own_module(module)


def list_used(value: Any, seen: set[int]) -> Iterator[Key]:
    """Yields the variables that a function, a class or the methods of an object can use directly."""
    if type(value) in ATOMS or id(value) in seen:
        return
    seen.add(id(value))
    if type(value) is FunctionType:
        yield from list_used_by_code(value)
        parts = list_captured(value)
    elif isinstance(value, type):
        if not is_in_program(value.__module__):
            return
        parts = [*value.__bases__, *vars(value).values()]
        if value.__module__ != MAIN and has_name(value) and not issubclass(value, Enum):
            names = (name for name, part in vars(value).items() if _is_class_variable(name, part))
            yield from ((value.__module__, f'{value.__qualname__}.{name}') for name in names)
    elif type(value) in CONTAINERS or type(value) is dict:
        parts = list(value.values() if type(value) is dict else value)
    else:
        parts = list_wrapped(value) or [type(value)]
    for part in parts:
        yield from list_used(part, seen)


def _is_class_variable(name: str, value: object) -> bool:
    """Omits the bookkeeping of Python, and the methods that the import defines."""
    if type(value) is FunctionType:
        return value.__module__ == MAIN
    return not (name[0] == name[-1] == '_' or name == '_abc_impl' or hasattr(type(value), '__get__'))


def list_used_by_code(function: FunctionType) -> Iterator[Key]:
    """Yields the global variables in the code of a function, and the attributes that it may take from modules."""
    variables, home = function.__globals__, function.__globals__.get('__name__', '')
    if not is_in_program(home) or vars(sys.modules[home]) is not variables:
        return
    own, names = _list_names(function.__code__)
    if OWN_LOOKUPS.intersection(own):
        own += _list_plain(variables)
    yield from ((home, name) for name in own)
    candidates = [*map(variables.get, own), *map(sys.modules.get, names), *list_captured(function)]
    seen = set()
    for module in candidates:
        if type(module) is ModuleType and module not in seen:
            seen.add(module)
            if not is_in_program(module.__name__):
                used = tuple(name for name in names if name in vars(module))
            else:
                used = names + (_list_plain(vars(module)) if MODULE_LOOKUPS.intersection(names) else ())
            yield from ((module.__name__, name) for name in used if '.' not in name and name[:2] != '__')
            candidates += map(vars(module).get, names)
    yield from _list_package_constants(candidates, names)


def _list_package_constants(candidates: list[Any], names: tuple[str, ...]) -> Iterator[Key]:
    """Yields the scalars to which these names lead in the installed modules among the candidates."""
    for module in dict.fromkeys(one for one in candidates if issubclass(type(one), ModuleType)):
        name = vars(module).get('__name__', '')
        if sys.modules.get(name) is module and not is_in_program(name) and _has_constants(name):
            yield from ((name, path) for path in _list_nested_constants(sys.modules[name], names))


def _list_nested_constants(module: ModuleType, names: tuple[str, ...]) -> Iterator[str]:
    """Yields the paths, such as `conf.flag`, on which these names lead through the objects of a package to a scalar."""
    # `settings` sends the state of this context.
    owners, seen = [('', module)], {id(module), id(read(MPMATH_CONTEXT))}
    for prefix, owner in owners:
        for name in (name for name in names if '.' not in name and name[:2] != '__'):
            value = read_attribute(owner, name)
            if type(value) in ATOMS:
                yield from () if type(owner) is ModuleType else (prefix + name,)
            elif value is not MISSING and type(value) is not ModuleType and id(value) not in seen:
                seen.add(id(value))
                # A getter can create new objects without end.
                if name not in prefix.split('.'):
                    owners.append((f'{prefix}{name}.', value))


def _has_constants(module: str) -> bool:
    """The facts in a built-in module belong to the worker's process."""
    return hasattr(sys.modules.get(module), '__file__') and not is_own_module(module)


@lru_cache(maxsize=4096)
def _list_names(code: CodeType) -> tuple[tuple[str, ...], tuple[str, ...]]:
    """Returns the global variables of code, and all its names. These include attributes and imported modules."""
    own = [step.argval for step in dis.get_instructions(code) if step.opname in GLOBAL_STEPS]
    names = list(code.co_names)
    for nested in (_list_names(constant) for constant in code.co_consts if isinstance(constant, CodeType)):
        own += nested[0]
        names += nested[1]
    return tuple(name for name in dict.fromkeys(own) if name != '__builtins__'), tuple(dict.fromkeys(names))


def is_sent(key: Key, value: Any) -> bool:
    """Returns whether workers get the value of a variable from the caller."""
    module, name = key
    if module == MAIN or value is MISSING:
        return value is not MISSING
    if isinstance(value, (type, FunctionType)) and value.__module__ == MAIN:
        return True
    if not is_in_program(module):
        # The objects of an installed package belong to the worker's process.
        return type(value) in ATOMS and _has_constants(module)
    if name[:2] == '__':
        return False
    return not (callable(value) and has_name(value) and (value.__module__, value.__qualname__) == key)


def _list_plain(variables: dict[str, Any]) -> tuple[str, ...]:
    """Returns the variables with data, modules and definitions. The others include the pool itself."""
    return tuple(name for name, value in list(variables.items()) if name[:2] != '__' and _is_plain(value))


def _is_plain(value: Any) -> bool:
    parts, seen = [value], set()
    for part in parts:
        if type(part) in CONTAINERS or type(part) is dict:
            if id(part) not in seen:
                seen.add(id(part))
                parts += [*part, *part.values()] if type(part) is dict else part
        elif not (type(part) in ATOMS or isinstance(part, PLAIN_CLASSES) or (callable(part) and has_name(part))):
            return False
    return True


def find_assigners(key: Key) -> list[str]:
    """Returns the code that can have given the variable of a module another value since its import.

    These are the names of the module's functions with `global`, and an empty name for the script or another running module.
    """
    functions = list(vars(sys.modules[key[0]]).items())
    names = [name for name, one in functions if type(one) is FunctionType and _stores(one.__code__, 'GLOBAL', key[1])]
    frames = [frame for frame, _ in traceback.walk_stack(None) if is_in_program(frame.f_globals.get('__name__'))]
    return names + [''] * any(_stores(frame.f_code, 'ATTR', key[1]) for frame in frames)


@lru_cache(maxsize=4096)
def _stores(code: CodeType, place: str, name: str) -> bool:
    nested = (constant for constant in code.co_consts if isinstance(constant, CodeType))
    steps = dis.get_instructions(code) if name in code.co_names else ()
    is_stored = any(step.opname == f'STORE_{place}' and step.argval == name for step in steps)
    return is_stored or any(_stores(one, place, name) for one in nested)
