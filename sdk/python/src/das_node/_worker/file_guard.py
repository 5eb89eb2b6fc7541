"""Each worker imports the modules of the project again. This must not empty a file that the program or another worker writes."""

from __future__ import annotations

import builtins
import io
import os
import stat
import sys
import time
import traceback
from collections.abc import Iterator
from contextlib import contextmanager
from types import ModuleType
from typing import Any

from das_node.errors import DasError

HINT = "open it with the mode 'a', in a function that your program calls, or only if not das_node.worker.is_worker()"
# The time of a file can be this much earlier than its creation (s).
CLOCK_ERROR = 0.02


@contextmanager
def protect_files(module: ModuleType) -> Iterator[None]:
    """Makes `open` refuse to empty an existing file for the top-level code of a module."""
    open_file, began = builtins.open, time.time()

    def open_checked(file: Any, mode: str = 'r', *args: Any, **kwargs: Any) -> Any:
        if 'w' in mode and not isinstance(file, int) and _is_importing(module) and _is_in_use(file, began):
            message = f'each worker imports the module {module.__name__}, which would empty {os.fsdecode(file)} again'
            raise DasError(message, hint=HINT)
        return open_file(file, mode, *args, **kwargs)

    builtins.open = io.open = open_checked
    try:
        yield
    finally:
        # A module can replace `open` itself.
        if builtins.open is open_checked:
            builtins.open = io.open = open_file


def _is_importing(module: ModuleType) -> bool:
    """A package that the module imports can renew its own files, such as a cache."""
    frames = (frame for frame, _ in traceback.walk_stack(sys._getframe()) if frame.f_code.co_name == '<module>')
    return next((frame.f_globals is vars(module) for frame in frames), False)


def _is_in_use(file: Any, began: float) -> bool:
    """The import itself can have created an empty file, as `mkstemp` does."""
    try:
        status = os.stat(file)
    except OSError:
        return False
    return stat.S_ISREG(status.st_mode) and (status.st_size > 0 or status.st_mtime < began - CLOCK_ERROR)
