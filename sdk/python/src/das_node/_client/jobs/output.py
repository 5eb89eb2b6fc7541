"""Shows the printed output and the warnings of calls in the caller. In a notebook, they go to the cell that made the call."""

from __future__ import annotations

import os
import re
import sys
import threading
import warnings
from bisect import bisect_right
from collections import Counter
from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress
from typing import Any, Optional

from .notes import name_keywords

# The header of the request with which a Jupyter kernel runs a cell. None outside a kernel.
Cell = Optional[Mapping[str, Any]]

MAP_PART = re.compile(r'map:(\d+)-(\d+)(~?)')
# Number of attempts whose lines are remembered, in case their calls run again.
ATTEMPTS_MAX = 64
# Number of times that one warning of one call is raised again.
REPEATS_MAX = 1_000

# The places that have warned, for modules that this process has not imported.
_registries: dict[str, dict[Any, Any]] = {}


def find_cell() -> Cell:
    """Returns the cell that runs now."""
    return getattr(sys.stdout, 'parent_header', None)


class CellStream:
    """`sys.stdout` or `sys.stderr`, as a cell sees it. A stream that is missing or closed discards the text."""

    def __init__(self, name: str, cell: Cell) -> None:
        self._name = name
        self._cell = cell

    def write(self, text: str) -> None:
        stream = getattr(sys, self._name)
        with suppress(AttributeError, OSError, ValueError):
            if self._cell and hasattr(stream, 'pub_thread'):
                # `write` would choose the cell that runs now, or the cell that has started this thread.
                stream.flush()
                content = {'name': self._name, 'text': text.encode(errors='backslashreplace').decode()}
                stream.session.send(stream.pub_thread, 'stream', content, parent=self._cell, ident=stream.topic)
            else:
                encoding = getattr(stream, 'encoding', None) or 'utf-8'
                stream.write(text.encode(encoding, 'backslashreplace').decode(encoding))
                stream.flush()


class Printer:
    """Prints the log of a job. If calls run again, for example after a crash, it omits the lines that they repeat."""

    def __init__(self) -> None:
        # The first item of each cell, and the cells.
        self._starts = [0]
        self._cells: list[Cell] = [None]
        # For each attempt: its items, how often it has printed each line, and how often each line was shown. Attempts
        # for the same calls share the second counter.
        self._attempts: dict[tuple[str, int], tuple[range, Counter[int], Counter[int]]] = {}

    def place(self, first: int, cells: Iterable[Cell]) -> None:
        """Learns the cells of the items from `first` on."""
        for item, cell in enumerate(cells, first):
            if cell is not self._cells[-1]:
                self._cells.append(cell)
                self._starts.append(item)

    def show(self, event: Mapping[str, Any]) -> None:
        """Prints the lines of a `log` event."""
        items, printed, shown = self._find_attempt(event['part'], event['attempt'])
        unfinished, texts = set(event.get('unfinished', ())), []
        for position, line in enumerate(event['lines']):
            key = hash((event['stream'], line))
            printed[key] += 1
            if printed[key] > shown[key]:
                shown[key] += 1
                text = name_keywords(line, event.get('annotations', ()))
                texts.append(text if position in unfinished else text + '\n')
        if texts:
            cell = self._cells[bisect_right(self._starts, items.start) - 1]
            CellStream('stdout' if event['stream'] == 'stdout' else 'stderr', cell).write(''.join(texts))

    def _find_attempt(self, part: str, attempt: int) -> tuple[range, Counter[int], Counter[int]]:
        known = self._attempts.pop((part, attempt), None)
        if known is None:
            match = MAP_PART.match(part)
            items, is_retry = (range(int(match[1]), int(match[2])), match[3]) if match else (range(0), '')
            # A part in the middle of an earlier one usually has items that the earlier attempt has not started.
            earlier = (
                shown
                for before, _, shown in reversed(self._attempts.values())
                if before.start == items.start or (is_retry and items.start in before)
            )
            known = (items, Counter[int](), next(earlier, Counter[int]()))
        self._attempts[part, attempt] = known
        if len(self._attempts) > ATTEMPTS_MAX:
            del self._attempts[next(iter(self._attempts))]
        return known


def warn_again(warning: Warning, file: str, line: int, module: str, times: int, cell: Cell) -> None:
    """Passes a warning of a call through the filters of this process. A filter `error` raises it."""
    variables = getattr(sys.modules.get(module), '__dict__', None)
    registry = variables.setdefault('__warningregistry__', {}) if variables else _registries.setdefault(module, {})
    # A sandbox has the modules of the project in another folder.
    own_file = variables.get('__file__') if variables else None
    if isinstance(own_file, str) and os.path.basename(own_file) == os.path.basename(file):
        file = own_file
    show = warnings.showwarning
    redirected = warnings.showwarning = _redirect(show, cell) if cell else show
    try:
        for _ in range(min(times, REPEATS_MAX)):
            warnings.warn_explicit(warning, type(warning), file, line, module, registry)
    finally:
        if warnings.showwarning is redirected:
            warnings.showwarning = show


def _redirect(show: Callable[..., None], cell: Cell) -> Callable[..., None]:
    """Returns a `showwarning` that writes the warnings of this thread to a cell."""
    thread, stream = threading.current_thread(), CellStream('stderr', cell)

    def show_in_cell(
        message: Any, category: Any, filename: str, lineno: int, file: Any = None, line: Any = None
    ) -> None:
        show(message, category, filename, lineno, stream if threading.current_thread() is thread else file, line)

    return show_in_cell
