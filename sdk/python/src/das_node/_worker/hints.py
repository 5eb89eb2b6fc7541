"""Says what to do about an exception that a call would not have raised in the caller."""

from __future__ import annotations

import errno

from das_node._transfer import namespace

from .work_folder import IS_SANDBOX

ARRAY_HINT = (
    'The array is a copy, so a write would not reach your program. Return the values, or write to array.copy().\n'
)
FILE_HINT = (
    'The working directory of a sandbox is read-only. Return the content, or write to a folder of the nodes that '
    "write=['/PATH'] names. For temporary files, use the module tempfile.\n"
)
SOCKET_HINT = (
    'A sandbox has no network without network=True. Under Landlock, it has no Unix sockets either: install bubblewrap '
    'on the nodes, or use TCP.\n'
)


def explain(error: BaseException, message: str) -> str:
    """Returns a line for the end of the traceback, or an empty text."""
    if IS_SANDBOX and isinstance(error, OSError) and error.errno in (errno.EROFS, errno.EACCES):
        return FILE_HINT
    if IS_SANDBOX and isinstance(error, OSError) and error.errno == errno.EAFNOSUPPORT:
        return SOCKET_HINT
    return ARRAY_HINT if isinstance(error, ValueError) and 'read-only' in message else ''


def add_name_hint(error: BaseException) -> None:
    """Adds the cause to the error about a global variable that cannot travel."""
    if isinstance(error, NameError):
        # Before Python 3.10, only the message has the name.
        for name, reason in list(namespace.unsent.items()):
            if error.args == (f'name {name!r} is not defined',):
                error.args = (f'{error.args[0]}, because calls cannot get it: {reason}; set it in an initializer',)
