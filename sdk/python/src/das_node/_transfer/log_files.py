"""Protects the log files of the caller. A worker imports the module that has opened one, and would truncate it again."""

from __future__ import annotations

import os
import sys
from collections.abc import Container
from contextlib import suppress
from functools import wraps
from typing import Any

from . import internals


def share_log_files() -> list[str]:
    """Runs in the caller. Returns the files that its handlers have truncated, and makes these handlers append."""
    # Windows does not have this module.
    import fcntl

    logging = sys.modules['logging']
    handlers = [one for one in internals.list_handlers(logging) if isinstance(one, logging.FileHandler)]
    shared = [one for one in handlers if 'a' not in one.mode and (getattr(one, 'stream', None) or one.delay)]
    for handler in shared:
        # At its own position, the handler would overwrite the lines of workers. Its file may not be open.
        with suppress(AttributeError, OSError, ValueError):
            descriptor = handler.stream.fileno()
            fcntl.fcntl(descriptor, fcntl.F_SETFL, fcntl.fcntl(descriptor, fcntl.F_GETFL) | os.O_APPEND)
    return [handler.baseFilename for handler in shared]


def append_to_log_files(paths: Container[str]) -> None:
    """Runs in a worker. From now on, a `FileHandler` for one of these files appends, whatever its mode."""
    from logging import FileHandler

    initialize = FileHandler.__init__

    @wraps(initialize)
    def initialize_appending(self: FileHandler, filename: Any, mode: str = 'a', *args: Any, **kwargs: Any) -> None:
        if os.path.abspath(filename) in paths:
            mode = mode.replace('w', 'a').replace('x', 'a')
        initialize(self, filename, mode, *args, **kwargs)

    FileHandler.__init__ = initialize_appending  # type: ignore[method-assign]
