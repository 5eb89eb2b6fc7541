"""`python3 python-imports.py FILE...` prints the imports between these files as JSON pairs, and fails if they form a cycle."""

from __future__ import annotations

import ast
import json
import sys
from collections.abc import Iterator
from graphlib import TopologicalSorter
from pathlib import Path

FILES = {Path(name) for name in sys.argv[1:]}
# The folders that contain the packages of the product.
ROOTS = sorted({file.parent.parent for file in FILES if file.parent.name.startswith('das_')})


def list_names(file: Path) -> Iterator[tuple[int, str, str]]:
    """Yields the number of leading dots, the module and the member of each import, wherever it is in the file."""
    for node in ast.walk(ast.parse(file.read_bytes(), str(file))):
        if isinstance(node, ast.Import):
            yield from ((0, alias.name, '') for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            yield from ((node.level, node.module or '', alias.name) for alias in node.names)


def resolve(file: Path, dots: int, module: str, member: str) -> Path | None:
    """Returns the imported file, or None for a module of others."""
    # Only a script finds its neighbors without a dot: in `das_node`, `import joblib` does not mean `das_node.joblib`.
    neighbors = [] if file.parent.name.startswith('das_') else [file.parent]
    for folder in [file.parents[dots - 1]] if dots else neighbors + ROOTS:
        path = folder.joinpath(*module.split('.'))
        for candidate in (path / f'{member}.py', Path(f'{path}.py'), path / '__init__.py'):
            if candidate in FILES:
                return candidate
    return None


pairs = {(file, resolve(file, *names)) for file in FILES for names in list_names(file)}
print(json.dumps(sorted((str(file), str(target)) for file, target in pairs if target)))
TopologicalSorter({file: [target for one, target in pairs if one == file and target] for file in FILES}).prepare()
