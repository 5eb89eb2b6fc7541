"""Finds the global variables that code uses, and decides which of them the caller sends.

Workers import the modules of the project themselves. They lack only what the program has changed since the import.
"""

from __future__ import annotations

import ast
import dis
import linecache
import os
import sys
from collections.abc import Iterator
from enum import Enum
from functools import lru_cache
from pathlib import PurePath
from types import CodeType, FunctionType, ModuleType
from typing import Any, NamedTuple

from .changes import find_changed_attributes, find_changed_by_functions, find_changed_variables
from .modules import is_installed
from .namespace import MAIN, MISSING, Key, get_main_globals, is_record, read
from .reducers import has_name
from .stamps import ATOMS, CONTAINERS, PARTS_MAX, list_captured, list_wrapped

GLOBAL_STEPS = ('LOAD_GLOBAL', 'STORE_GLOBAL', 'DELETE_GLOBAL', 'LOAD_NAME')


class Source(NamedTuple):
    """The facts about the file of a module. `spec` changes when the module is reloaded."""

    spec: object
    modified: int | None
    # The variables that the import computes, and that no function assigns. Workers can compute them too.
    computed: frozenset[str]
    # The variables whose object a function of the module changes.
    changed: frozenset[str]


_sources: dict[str, Source] = {}
# The modules whose file is newer than their import. Their old values do not fit the text that workers get.
_edited: dict[str, object] = {}


def is_in_program(module: object) -> bool:
    """Returns whether this is the name of the script or of a loaded module of the project."""
    return module == MAIN or (isinstance(module, str) and _is_own_file(module, read((module, '__file__'))))


@lru_cache(maxsize=4096)
def _is_own_file(module: str, file: object) -> bool:
    return isinstance(file, str) and file.endswith('.py') and not is_installed(file) and module[:8] != 'das_node'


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
            names = (
                name for name, part in vars(value).items() if name[-1] != '_' and not hasattr(type(part), '__get__')
            )
            yield from ((value.__module__, f'{value.__qualname__}.{name}') for name in names)
    elif type(value) in CONTAINERS or type(value) is dict:
        parts = [] if len(value) > PARTS_MAX else list(value.values() if type(value) is dict else value)
    else:
        parts = list_wrapped(value) or [type(value)]
    for part in parts:
        yield from list_used(part, seen)


def list_used_by_code(function: FunctionType) -> Iterator[Key]:
    """Yields the global variables in the code of a function, and the attributes that it may take from modules."""
    variables, home = function.__globals__, function.__globals__.get('__name__', '')
    if not is_in_program(home) or vars(sys.modules[home]) is not variables:
        return
    own, names = _list_names(function.__code__)
    if home == MAIN and {'eval', 'globals'}.intersection(own):
        own += tuple(name for name, value in variables.items() if name[0] != '_' and is_plain(value))
    yield from ((home, name) for name in own)
    candidates = [*map(variables.get, own), *map(sys.modules.get, names), *list_captured(function)]
    seen = set()
    for module in candidates:
        if type(module) is ModuleType and module not in seen:
            seen.add(module)
            used = names if is_in_program(module.__name__) else (name for name in names if name in vars(module))
            yield from ((module.__name__, name) for name in used if '.' not in name and name[:2] != '__')
            candidates += map(vars(module).get, names)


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
    is_from_script = isinstance(value, (type, FunctionType)) and value.__module__ == MAIN
    if not is_in_program(module):
        is_assigned = type(value) in ATOMS and f'{module}.{name} = ' in _read_script()
        return is_from_script or is_assigned or key == ('sys', 'argv')
    source = _get_source(module)
    if name[:2] == '__' or _edited.get(module, MISSING) is source.spec or isinstance(value, ModuleType):
        return False
    if is_from_script:
        return True
    if callable(value) and has_name(value):
        return (value.__module__, value.__qualname__) != key
    is_own_record = is_record(value) and (is_in_program(type(value).__module__) or 'Namespace' in type(value).__name__)
    if is_plain(vars(value) if is_own_record else value):
        return True
    return ('.' not in name and name not in source.computed) or _seems_changed(name, value, source)


def _seems_changed(name: str, value: Any, source: Source) -> bool:
    """Returns whether the program changes what a module has computed. A wrong yes only costs the time to send it."""
    script = _read_script()
    if name.rpartition('.')[2] in find_changed_attributes(script):
        return True
    # Other objects, such as loggers and connections, belong to the worker.
    if not isinstance(value, (dict, list, set, bytearray)) and type(value).__name__ not in ('ndarray', 'DataFrame'):
        return False
    variables = get_main_globals()
    return name in source.changed or any(variables.get(alias) is value for alias in find_changed_variables(script))


def is_plain(value: Any) -> bool:
    """Returns whether a value is small, and a copy of it is as good as the original."""
    parts = [value]
    for part in parts:
        if type(part) in CONTAINERS or type(part) is dict:
            if len(parts) + len(part) > PARTS_MAX:
                return False
            parts += [*part, *part.values()] if type(part) is dict else part
        elif not (type(part) in ATOMS or isinstance(part, (Enum, PurePath)) or (callable(part) and has_name(part))):
            return False
    return True


def _read_script() -> str:
    """Returns the text of the script, or of the cells that a notebook has run."""
    variables = get_main_globals()
    return ''.join([*linecache.getlines(variables.get('__file__') or ''), *variables.get('_ih', ())])


def _get_source(module: str) -> Source:
    source, spec = _sources.get(module), read((module, '__spec__'))
    if source is None or source.spec is not spec:
        file = read((module, '__file__'))
        source = _sources[module] = Source(spec, _read_time(module), *_read_file(file))
    return source


def _read_time(module: str) -> int | None:
    try:
        return os.stat(read((module, '__file__'))).st_mtime_ns
    except (OSError, TypeError):
        return None


def _read_file(file: str) -> tuple[frozenset[str], frozenset[str]]:
    """Returns `computed` and `changed` of a `Source`."""
    try:
        with open(file, 'rb') as opened:
            tree = ast.parse(text := opened.read())
    except (OSError, SyntaxError, ValueError):
        return frozenset(), frozenset()
    return _list_computed(tree), find_changed_by_functions(tree, text.decode(errors='replace'))


def _list_computed(tree: ast.Module) -> frozenset[str]:
    names: set[str] = set()
    for statement in tree.body:
        if not (isinstance(statement, (ast.Assign, ast.AnnAssign)) and _is_placeholder(statement.value)):
            names.update(_list_bound(statement))
    return frozenset(names.difference(*(node.names for node in ast.walk(tree) if isinstance(node, ast.Global))))


def _is_placeholder(value: ast.expr | None) -> bool:
    return value is None or isinstance(value, ast.Constant) or getattr(value, 'keys', getattr(value, 'elts', 0)) == []


def _list_bound(node: ast.AST) -> Iterator[str]:
    """Yields the names that a statement binds or uses when the module is imported."""
    if isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef)):
        yield node.name
    elif isinstance(node, ast.alias):
        yield node.asname or node.name
    elif isinstance(node, ast.Name):
        yield node.id
    else:
        for child in ast.iter_child_nodes(node):
            yield from _list_bound(child)


def list_newly_edited() -> list[str]:
    """Returns the modules that calls have used, and whose file has changed without a reload. Returns each one once."""
    known = [(module, source) for module, source in list(_sources.items()) if _edited.get(module) is not source.spec]
    edited = {
        module: source.spec
        for module, source in known
        if read((module, '__spec__')) is source.spec and _read_time(module) != source.modified
    }
    _edited.update(edited)
    return list(edited)
