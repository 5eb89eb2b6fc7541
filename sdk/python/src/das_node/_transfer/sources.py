"""Keeps the text of each module that this process has imported, so that an edit reaches workers only after a reload."""

from __future__ import annotations

from pathlib import Path

from .namespace import MISSING, read

# By path: the name of the module, its `__spec__`, which a reload replaces, and its text.
_texts: dict[Path, tuple[str, object, bytes]] = {}


def read_source(name: str, path: Path) -> bytes:
    """Returns the content of the file that has this name in a bundle."""
    module = name.removesuffix('.py').removesuffix('/__init__').replace('/', '.')
    spec = read((module, '__spec__')) if name.endswith('.py') else MISSING
    if spec is MISSING or spec is None:
        return path.read_bytes()
    if path not in _texts or _texts[path][1] is not spec:
        _texts[path] = module, spec, path.read_bytes()
    return _texts[path][2]


def list_specs(paths: list[Path]) -> list[object]:
    """Returns values that change if one of these files is imported again."""
    return [read((_texts[path][0], '__spec__')) for path in paths if path in _texts]
