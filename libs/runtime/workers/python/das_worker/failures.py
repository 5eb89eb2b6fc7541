"""Describes failures of a script: the message, and the part of the traceback that belongs to the script."""

from __future__ import annotations

import errno
import linecache
import os
import traceback

from .retrying import retry_wish

TYPE_CHECKING = False
if TYPE_CHECKING:
    from types import TracebackType

    from das_sandbox.json_types import JsonObject

    from .heads import LimitMessage

MESSAGE_CHARS = 2_000
TRACEBACK_CHARS = 7_800
ITEM_CHARS = 200
# The file names of all modules of the worker start with this text. So their frames can be removed from a traceback.
OURS = '<das>/'
# Exit codes of a process that the kernel possibly killed for memory: SIGKILL, and the code that a shell reports for it.
KILLED = (-9, 137)
LIMIT_BY_ERRNO = {errno.EFBIG: 'file', errno.ENOSPC: 'scratch', errno.EDQUOT: 'scratch'}


# The message for each limit of the job. The executor sends the messages together with the script.
words: dict[str, LimitMessage] = {}
# The `path` of the working directory and the `hint` for a write to it, if it is read-only.
read_only_folder: dict[str, str] = {}


class Limit(Exception):
    """A limit of the job was exceeded. `kind` names the limit."""

    def __init__(self, kind: str, detail: str) -> None:
        super().__init__(detail)
        self.kind = kind


def set_limit_messages(messages: dict[str, LimitMessage]) -> None:
    words.clear()
    words.update(messages)


def limit_of(thrown: BaseException) -> str | None:
    """Returns the kind of the limit that caused the exception, or None."""
    if isinstance(thrown, Limit):
        return thrown.kind
    if isinstance(thrown, RuntimeError) and "can't start new thread" in str(thrown) and is_at_process_limit():
        return 'processes'
    if not isinstance(thrown, OSError):
        return None
    if thrown.errno == errno.EAGAIN and starts_a_process(thrown):
        return 'processes'
    return LIMIT_BY_ERRNO.get(thrown.errno or 0)


def is_at_process_limit() -> bool:
    """Returns whether the kernel refuses another process now. Python does not say why a thread cannot start."""
    try:
        os.waitpid(os.posix_spawn('/bin/sh', ['sh', '-c', ''], {}), 0)
    except OSError as fault:
        return fault.errno == errno.EAGAIN
    return False


def starts_a_process(thrown: BaseException) -> bool:
    """Returns whether the script raised the exception when it started a process. The error number alone does not show
    this, because reading from a socket without data raises an exception with the same number."""
    frame = thrown.__traceback__
    while frame is not None and frame.tb_next is not None:
        frame = frame.tb_next
    if frame is None:
        return False
    code = frame.tb_frame.f_code
    line = linecache.getline(code.co_filename, frame.tb_lineno)
    return code.co_name in ('_execute_child', '_fork_exec', '_launch') or 'fork' in line or 'spawn' in line


def by_limit(kind: str | None, detail: str | None = None) -> JsonObject | None:
    """Returns a failure with the message for the exceeded limit. Returns None if `kind` is not a known limit."""
    limit = words.get(kind or '')
    if limit is None:
        return None
    message = limit['message'] if detail is None else '%s: %s' % (limit['message'], detail)
    return {'code': 'ITEM_LIMIT', 'message': scrub(message), 'hint': limit['hint']}


def frames_of(thrown: BaseException) -> TracebackType | None:
    """Returns the traceback without the worker's own frames at its beginning."""
    frame = thrown.__traceback__
    while frame is not None and frame.tb_frame.f_code.co_filename.startswith(OURS):
        frame = frame.tb_next
    return frame


def message_of(thrown: BaseException) -> str:
    if isinstance(thrown, SystemExit):
        return 'called sys.exit(%s)' % ('' if thrown.code is None else short(repr_of(thrown.code), 100))
    if isinstance(thrown, KeyboardInterrupt):
        return 'KeyboardInterrupt: raised by the script'
    name = type(thrown).__name__
    try:
        text = str(thrown)
    except BaseException:
        text = '(its message cannot be read)'
    return short('%s: %s' % (name, text) if text else name, MESSAGE_CHARS)


def repr_of(value: object) -> str:
    try:
        return repr(value)
    except BaseException:
        return '(%s)' % type(value).__name__


def traceback_of(thrown: BaseException) -> str | None:
    frame = frames_of(thrown)
    if frame is None:
        return None
    try:
        text = ''.join(traceback.format_exception(type(thrown), thrown, frame))
    except BaseException:
        return None
    # Keeps the end of a long traceback, because it is the most useful part.
    return text if len(text) <= TRACEBACK_CHARS else '... ' + text[-TRACEBACK_CHARS:]


def is_refused_write(thrown: BaseException) -> bool:
    """A library can put the error of the system into its own."""
    path = getattr(thrown, 'filename', None) if isinstance(thrown, OSError) else None
    is_inside = not isinstance(path, str) or os.path.abspath(path).startswith(read_only_folder['path'])
    return is_inside and 'Permission denied' in message_of(thrown)


def hint_of(thrown: BaseException) -> str | None:
    if read_only_folder and is_refused_write(thrown):
        return read_only_folder['hint']
    if isinstance(thrown, MemoryError):
        return 'the machine refused the memory, whatever the limit of the job is; request less at once'
    if isinstance(thrown, RecursionError):
        return 'nested too deeply'
    if (type(thrown).__module__, type(thrown).__name__) == ('locale', 'Error'):
        return (
            'this node lacks the locale; install it there, or pass another one in the variable LC_ALL, such as C.UTF-8'
        )
    return explain_map(thrown)


def describe(thrown: BaseException, message: str | None = None, with_traceback: bool = True) -> JsonObject:
    kind = limit_of(thrown)
    limit = by_limit(kind, None if isinstance(thrown, Limit) else message_of(thrown))
    failure: JsonObject = limit or {'message': scrub(message or message_of(thrown))}
    trace = traceback_of(thrown) if with_traceback else None
    if trace:
        failure['traceback'] = scrub(trace)
    hint = None if limit else hint_of(thrown)
    if hint:
        failure['hint'] = hint
    if kind in ('scratch', 'file', 'processes') or isinstance(thrown, MemoryError):
        failure['isExhausted'] = True
    if reports_killed_process(thrown):
        failure.update(unexplained=True, retry='memory')
    wish = retry_wish(thrown)
    if wish is not None:
        failure['retry'] = wish
    return failure


def reports_killed_process(thrown: BaseException) -> bool:
    """Returns whether a child process of the script was possibly killed. The executor knows if memory was the reason."""
    names = [kind.__name__ for kind in type(thrown).__mro__]
    return 'BrokenProcessPool' in names or (
        'CalledProcessError' in names and getattr(thrown, 'returncode', 0) in KILLED
    )


def short(text: str, chars: int) -> str:
    return text if len(text) <= chars else text[:chars] + '...'


_folder = None


def known_folder(folder: str) -> None:
    """Sets the folder of the bundle. Messages then contain only the names of its files in the bundle."""
    global _folder
    _folder = folder + '/'


def scrub(text: str) -> str:
    """Removes the bundle's folder from paths in a text. Also escapes lone surrogates, which UTF-8 cannot represent."""
    if _folder:
        text = text.replace(_folder, '')
    return text.encode('utf-8', 'backslashreplace').decode()


SHADOWED_MAP = 'this script defines its own `map`, which hides the built-in function: rename yours to map_item to use the built-in `map`'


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
