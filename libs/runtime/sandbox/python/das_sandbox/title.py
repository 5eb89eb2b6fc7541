"""The line by which `ps` shows a Python process. The parent passes a title such as `das: node-1: worker` as
the last argument. The process then overwrites all its arguments with it, as Postgres does."""

from __future__ import annotations

import ctypes
import functools

PREFIX = b'das: '


@functools.cache
def find_arguments() -> tuple[int, int, bytes] | None:
    """Returns the address and the size of the original arguments, and their title. Returns None without a title.
    The C library knows the address, also where /proc is missing."""
    try:
        start = end = ctypes.c_void_p.in_dll(ctypes.CDLL(None), 'program_invocation_name').value or 0
    except (OSError, ValueError):
        return None
    while end and (word := ctypes.string_at(end)):
        end += len(word) + 1
        if word.startswith(PREFIX):
            return start, end - start, word
    return None


def show_role(role: str) -> None:
    """Shows the title with this role. A fork can call it again. `sys.argv` does not change."""
    if found := find_arguments():
        start, size, given = found
        title = given.rpartition(b': ')[0] + b': ' + role.encode()
        ctypes.memmove(start, title[: size - 1].ljust(size, b'\0'), size)
