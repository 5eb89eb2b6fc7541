"""Adds hints to exceptions whose message does not tell the user what to change. The executor adds the hints for
--include, --read, --write and --network, which are the same in all languages."""

from __future__ import annotations

import errno
import os
import re

SHADOWED_MAP = 'this script defines its own `map`, which hides the built-in function: rename yours to map_item to use the built-in `map`'
MISSING_PROGRAM = 'programs that a script starts must be installed on every node'
READ_ONLY_INPUT = (
    'the folder of an input file is read-only: write to the working directory instead, for example to the path %s'
)
# The second part are messages of xz, gzip and bzip2, which refuse to replace a file with several links.
DENIED = re.compile('permission denied|read-only file system|hard link|other links?', re.I)
MISSING_COMMAND = (
    'the programs that the command uses must be installed and executable on every node; send your own with --include'
)
READ_ONLY_DATABASE = (
    'SQLite needs the folder of a database on the nodes: --read DIR, or --write DIR to change it. The files of --files and '
    '--include are read-only: to read one in WAL mode, open a copy, which you make with cat FILE > "$TMPDIR/copy.db"'
)
# The exit codes of a shell that cannot start a program.
NOT_FOUND = (126, 127)
# The folders with the files of the items, if the items of the job are files.
input_folders: tuple[str, ...] = ()


def explain_map(thrown: BaseException) -> str | None:
    """Returns a hint if the script wanted to call the built-in function `map`, but called its own function with that
    name."""
    frame = thrown.__traceback__
    calls = 0
    while frame is not None:
        code = frame.tb_frame.f_code
        if code.co_name == 'map' and code.co_argcount:
            calls += 1
            # An item is JSON and never a function. So this call was meant for the built-in `map`, for example map(int,
            # words).
            if calls > 1 and callable(frame.tb_frame.f_locals.get(code.co_varnames[0])):
                return SHADOWED_MAP
        if frame.tb_next is None and isinstance(thrown, TypeError) and str(thrown).startswith('map() '):
            return SHADOWED_MAP
        frame = frame.tb_next
    return None


def explain_file(thrown: BaseException, starts_process: bool) -> str | None:
    """Returns a hint for a path that the script cannot open. `starts_process`: the script wanted to start a program
    with this path."""
    if not isinstance(thrown, OSError):
        return None
    path = thrown.filename
    if isinstance(path, bytes):
        path = os.fsdecode(path)
    if not isinstance(path, str):
        return None
    if thrown.errno in (errno.EACCES, errno.EPERM, errno.EROFS) and path.startswith(input_folders):
        return READ_ONLY_INPUT % 'file["name"] + ".out"'
    return MISSING_PROGRAM if thrown.errno == errno.ENOENT and starts_process else None


def explain_command(exit_code: int, lines: list[str]) -> str | None:
    """Returns a hint for a command that has failed, or None. `lines`: the last lines that it wrote to stderr."""
    last = lines[-1] if lines else ''
    if any(folder in last for folder in input_folders) and DENIED.search(last):
        return READ_ONLY_INPUT % '{//}/{/}.out'
    if exit_code in NOT_FOUND:
        return MISSING_COMMAND
    if 'readonly database' in last or 'unable to open database file' in last:
        return READ_ONLY_DATABASE
    return None
