"""Finds the statements with which the script configures installed packages. Workers import those packages anew.

An assignment, such as `Image.MAX_IMAGE_PIXELS = 5`, reaches the workers. The effect of a call is unknown, so it warns.
"""

from __future__ import annotations

import ast
import linecache
import re
import sys
from collections.abc import Iterable, Iterator
from contextlib import suppress
from copy import deepcopy
from functools import lru_cache, reduce
from types import ModuleType
from typing import Any

from .errors import warn
from .namespace import Key, get_main_globals, read
from .settings import Path, follow_step, read_settings
from .variables import is_in_program, is_plain

SETTER = re.compile(r'set(_\w+)?|use|register(_\w+)?|\w+_limit')
# Workers get these settings in another way, or do not need them.
HANDLED_PACKAGES = frozenset({'asyncio', 'atexit', 'das_node', 'logging', 'multiprocessing', 'os', 'sys', 'warnings'})
HANDLED_SETTERS = frozenset({'csv.field_size_limit', 'matplotlib.use', 'numpy.set_printoptions'})


def read_configuration() -> dict[str | Path, object]:
    """Returns the known settings, and the current values of what the script assigns in packages."""
    values = read_settings()
    for variable, *steps in (path for text in _list_texts() for path in _parse(text)[0]):
        root = get_main_globals().get(variable)
        if _find_package(root) and (start := _name_root(root)):
            # The script may not have reached the statement yet.
            with suppress(AttributeError, LookupError, TypeError):
                if is_plain(value := reduce(follow_step, steps, root)):
                    values[(*start, *steps)] = deepcopy(value)
    return values


def warn_of_setters(used: Iterable[Key]) -> None:
    """Warns if the script calls a setter of a package that these variables belong to."""
    for path in (path for text in _list_texts() for path in _parse(text)[1]):
        package = _find_package(get_main_globals().get(path[0]))
        is_known = package is None or f'{package}.{path[-1]}' in HANDLED_SETTERS
        if not is_known and any(_find_package(read(key)) == package for key in used):
            warn(f'calls do not get the setting of {".".join(map(str, path))}(…). Call it in an initializer')


def _list_texts() -> list[str]:
    """Returns the script, or the cells that a notebook has run."""
    variables = get_main_globals()
    return [_read_file(variables.get('__file__') or ''), *variables.get('_ih', ())]


@lru_cache(maxsize=1)
def _read_file(path: str) -> str:
    return ''.join(linecache.getlines(path))


@lru_cache(maxsize=4096)
def _parse(text: str) -> tuple[list[Path], list[Path]]:
    """Returns the targets of assignments, and the setters. Each path begins with the name of a variable."""
    try:
        nodes = list(_walk(ast.parse(text)))
    except (SyntaxError, ValueError):
        return [], []
    targets = (node for node in nodes if isinstance(getattr(node, 'ctx', None), ast.Store))
    calls = (node.value.func for node in nodes if isinstance(node, ast.Expr) and isinstance(node.value, ast.Call))
    assigned = [path for path in map(_to_path, targets) if len(path) > 1]
    return assigned, [path for path in map(_to_path, calls) if path and SETTER.fullmatch(str(path[-1]))]


def _walk(node: ast.AST) -> Iterator[ast.AST]:
    """Omits all functions but `main`, because the others can be meant for the workers."""
    yield node
    for child in ast.iter_child_nodes(node):
        if not isinstance(child, (ast.FunctionDef, ast.AsyncFunctionDef)) or child.name == 'main':
            yield from _walk(child)


def _to_path(node: ast.AST) -> Path:
    """Returns `('a', 'b', ('c',))` for `a.b['c']`, and an empty path for any other kind of expression."""
    if isinstance(node, ast.Name):
        return (node.id,)
    if isinstance(node, ast.Attribute):
        return (*path, node.attr) if (path := _to_path(node.value)) else ()
    if isinstance(node, ast.Subscript) and isinstance(node.slice, ast.Constant):
        return (*path, (node.slice.value,)) if (path := _to_path(node.value)) else ()
    return ()


def _find_package(value: Any) -> str | None:
    """Returns the installed package that a module, a class or a function belongs to."""
    root = _name_root(value)
    package: str | None = root[0].partition('.')[0] if root and not is_in_program(root[0]) else None
    return None if package in HANDLED_PACKAGES else package


def _name_root(value: Any) -> Path:
    if isinstance(value, ModuleType):
        return (value.__name__,)
    module, name = (getattr(value, part, None) if callable(value) else None for part in ('__module__', '__name__'))
    return (module, name) if isinstance(module, str) and module in sys.modules and isinstance(name, str) else ()
