"""Stores the texts of items that can name a path outside the project. Other machines get only such paths.

The file service of `das` resolves the texts. libs/workspace/src/proofs/grant-folder.ts defines the format.
"""

from __future__ import annotations

import json
import os
from collections.abc import Iterable
from functools import cache
from itertools import chain
from pathlib import Path, PurePath
from typing import Any

PATH_CHARS_MAX = 4_096
# A larger collection is data, and searching it would slow down each call.
ELEMENTS_MAX = 1_000


def list_texts(values: Iterable[Any], depth: int = 2) -> tuple[str, ...]:
    """Returns the texts and paths among arguments, also those in small lists and dictionaries."""
    texts: list[str] = []
    for value in values:
        if isinstance(value, (str, PurePath)):
            if len(text := os.fspath(value)) <= PATH_CHARS_MAX:
                texts.append(text)
        elif depth > 0 and type(value) in (list, tuple, dict) and len(value) <= ELEMENTS_MAX:
            texts += list_texts(value.values() if type(value) is dict else value, depth - 1)
    return tuple(texts)


def list_row_texts(rows: Iterable[Iterable[Any]]) -> tuple[str, ...]:
    """Like `list_texts`, for the arguments of many calls, which are mostly numbers."""
    values = list(chain.from_iterable(rows))
    return list_texts(values) if str in set(map(type, values)) else ()


def store_texts(file: Path, texts: Iterable[str], folder: str, home: Path) -> None:
    """Appends the texts that can lead out of the job's `folder`. Raises `OSError`."""
    real = os.path.join(os.path.realpath(folder), '')
    has_project = not os.path.join(os.path.realpath(home), '').startswith(real)

    @cache
    def is_inside(parent: str) -> bool | None:
        """Returns None for a missing folder."""
        path = os.path.join(folder, parent)
        if not os.path.isdir(path):
            return None
        return has_project and os.path.join(os.path.realpath(path), '').startswith(real)

    def may_leave(text: str) -> bool:
        parent, name = os.path.split(text)
        inside, path = is_inside(parent), os.path.join(folder, text)
        if inside:
            return name == '..' or os.path.islink(path)
        return inside is not None and (bool(parent) or os.path.lexists(path))

    if lines := ''.join(f'{json.dumps(text)}\n' for text in texts if text and may_leave(text)):
        file.parent.mkdir(0o700, exist_ok=True)
        with open(os.open(file, os.O_WRONLY | os.O_CREAT | os.O_APPEND | os.O_NOFOLLOW, 0o600), 'w') as output:
            output.write('\n' + lines)
