"""The two ways in which a worker starts its program. A program of the submitter is executed. The worker of a command is
our own Python code, so it continues in this fork of the init (ADR 27)."""

from __future__ import annotations

import contextlib
import ctypes
import errno
import os
import signal
import sys
from importlib.machinery import PathFinder

from das_sandbox import native
from install_modules import compiled, install

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import NoReturn

    from das_sandbox.json_types import JsonObject

# The folders that execvp(3) searches if PATH is not set.
DEFAULT_PATH = '/bin:/usr/bin'
# The descriptors up to this one are the streams and the channel of the worker.
WORKER_CHANNEL = 3


def execute(argv: list[str], env: dict[str, str]) -> NoReturn:
    """Works like `os.execvpe`. That function imports a module, which would now come from the mount."""
    for ignored in (signal.SIGPIPE, signal.SIGXFSZ):
        signal.signal(ignored, signal.SIG_DFL)
    code = errno.ENOENT
    for folder in [''] if '/' in argv[0] else env.get('PATH', DEFAULT_PATH).split(':'):
        try:
            os.execve(os.path.join(folder, argv[0]), argv, env)
        except PermissionError:
            code = errno.EACCES
        except (FileNotFoundError, NotADirectoryError):
            continue
    raise OSError(code, os.strerror(code), argv[0])


def load_code(preload: JsonObject) -> None:
    """Loads all code that the forks will run."""
    for name in preload['imports']:
        __import__(name)
    install(preload['modules'], compiled)
    # The C library loads this file when a thread exits or is cancelled.
    with contextlib.suppress(OSError):
        ctypes.CDLL('libgcc_s.so.1')


def forbid_imports() -> None:
    """Must precede `chroot`, after which each file is the submitter's."""
    # An empty search path would not suffice, because each package has its own.
    sys.meta_path.remove(PathFinder)


def continue_in_fork(text: str, env: dict[str, str]) -> NoReturn:
    """Runs a text as `python -c` would, without the descriptors and the variables of the init."""
    # Otherwise an item could trace this process, and reach the node's Python through /proc/PID/exe.
    native.prctl(native.PR_SET_DUMPABLE, 0)
    os.environ.clear()
    os.environ.update(env)
    # The init waits until its socket is closed.
    os.closerange(WORKER_CHANNEL + 1, max(map(int, os.listdir('/proc/self/fd'))) + 1)
    try:
        exec(text, {'__name__': '__main__'})
        sys.stdout.flush()
        os._exit(0)
    except BaseException as error:
        sys.excepthook(type(error), error, error.__traceback__)
    finally:
        os._exit(70)
