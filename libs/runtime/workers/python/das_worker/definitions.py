"""Finds the names that a script defines at its top level. An imported name counts only if a file of the script's bundle defines it."""

from __future__ import annotations

import ast
import os

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterable

    from .heads import InspectHead, ScriptHead

FUNCTIONS = ('split', 'map', 'combine', 'reduce', 'gather', 'main')
# Another name for the function `map` of a script, so that the script can also call the built-in function `map`.
MAP_ALIAS = 'map_item'
LITERALS = (
    ast.Constant,
    ast.JoinedStr,
    ast.List,
    ast.Tuple,
    ast.Set,
    ast.Dict,
    ast.ListComp,
    ast.SetComp,
    ast.DictComp,
)


def read_source(head: ScriptHead | InspectHead) -> str:
    """Returns the script's text. Removes the byte order mark with which some editors start a file."""
    return head['text'][1:] if head['text'].startswith('\ufeff') else head['text']


def find_names(tree: ast.Module, filename: str, folder: str | None = None) -> set[str]:
    """Returns the names that the script defines. `folder`: the root folder of the script's bundle, or None."""
    return Definitions(folder).names_in(tree.body, filename)


def list_functions(names: set[str]) -> dict[str, bool]:
    """Returns a dict with all names in FUNCTIONS. A value is True if the script defines a function with that name."""
    return {name: name in names or (name == 'map' and MAP_ALIAS in names) for name in FUNCTIONS}


class Definitions:
    """Finds the names that modules define. Follows imports to other files of the bundle, and parses each file only
    once."""

    def __init__(self, folder: str | None) -> None:
        self._folder = folder or ''
        self._names: dict[str, set[str]] = {}

    def names_in(self, statements: Iterable[ast.AST], path: str) -> set[str]:
        """Returns the names that def, class, an assignment or an import from the bundle defines. Also searches the
        blocks of statements such as if, try and with. Omits names that are bound only to literals."""
        names = set()
        for node in statements:
            if isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef)):
                names.add(node.name)
            elif isinstance(node, ast.Assign):
                for target in node.targets:
                    bound(target, node.value, names)
            elif isinstance(node, ast.AnnAssign) and node.value is not None:
                bound(node.target, node.value, names)
            elif isinstance(node, ast.ImportFrom):
                names |= self._imported(node, path)
            elif not is_main_guard(node):
                for part in ('body', 'orelse', 'finalbody', 'handlers', 'cases'):
                    names |= self.names_in(getattr(node, part, None) or [], path)
        return names

    def _imported(self, node: ast.ImportFrom, path: str) -> set[str]:
        file = self._find_file(node, path) if self._folder else None
        if file is None:
            return set()
        known = self._names_of(file)
        if any(alias.name == '*' for alias in node.names):
            return known
        return {alias.asname or alias.name for alias in node.names if alias.name in known}

    def _names_of(self, file: str) -> set[str]:
        if file not in self._names:
            # This entry prevents an endless recursion if modules import each other.
            self._names[file] = set()
            try:
                with open(os.path.join(self._folder, file), 'rb') as source:
                    tree = ast.parse(source.read(), file)
                self._names[file] = self.names_in(tree.body, file)
            except (OSError, SyntaxError, ValueError, RecursionError, MemoryError):
                # The file cannot be read or parsed. The import will report the reason when the script runs.
                pass
        return self._names[file]

    def _find_file(self, node: ast.ImportFrom, path: str) -> str | None:
        """Returns the path of the module that a `from … import` names, relative to the bundle. Returns None if the
        module is not in the bundle."""
        steps = (node.module or '').replace('.', '/')
        here = os.path.dirname(path)
        for _ in range(node.level - 1):
            here = os.path.dirname(here)
        for start in (here,) if node.level else (here, ''):
            base = os.path.normpath(os.path.join(start, steps))
            for file in (base + '.py', os.path.join(base, '__init__.py')):
                if os.path.isfile(os.path.join(self._folder, file)):
                    return file
        return None


def bound(target: ast.expr, value: ast.expr | None, names: set[str]) -> None:
    """Adds the names to which an assignment possibly binds a function. `value`: None for an unknown value."""
    if isinstance(target, ast.Name) and not is_literal(value):
        names.add(target.id)
    elif isinstance(target, (ast.Tuple, ast.List)):
        values = getattr(value, 'elts', ())
        is_paired = len(values) == len(target.elts) and not any(isinstance(one, ast.Starred) for one in values)
        for at, part in enumerate(target.elts):
            bound(part, values[at] if is_paired else None, names)


def is_literal(node: ast.expr | None) -> bool:
    """Returns whether an expression is a literal, or a calculation that begins with one. Its value is no function."""
    while isinstance(node, (ast.BinOp, ast.UnaryOp)):
        node = node.left if isinstance(node, ast.BinOp) else node.operand
    return isinstance(node, LITERALS)


def is_main_guard(node: ast.AST) -> bool:
    """Returns whether a statement is `if __name__ == "__main__":`. Its block does not run in a worker."""
    return (
        isinstance(node, ast.If)
        and isinstance(node.test, ast.Compare)
        and isinstance(node.test.left, ast.Name)
        and node.test.left.id == '__name__'
        and isinstance(node.test.ops[0], ast.Eq)
    )
