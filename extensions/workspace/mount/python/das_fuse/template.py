"""Forks the daemons of a node (ADR 7). Each daemon reads its own plan, so this process has nothing of a job.

stdin, lines of JSON: {"id": text, "socket": path, "preload": the code of workers, or none}. For each line, the template
connects five streams to the socket. The descriptors 1 to 3 belong to the worker. The descriptors 4 and 5 connect the
daemon and the init to the executor. `src/mount/messages.ts` declares their messages."""

from __future__ import annotations

import contextlib
import gc
import json
import os
import signal
import sys

from das_sandbox.become_worker import STREAMS, call_back, take_streams
from das_sandbox.title import show_role

from .call_filter import create_sandbox_filter
from .program import load_code
from .start import run_mount

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import NoReturn


def serve() -> None:
    """Returns when the executor has closed stdin, and all daemons have exited."""
    show_role('fuse template')
    signal.signal(signal.SIGCHLD, lambda *_: reap_daemons(os.WNOHANG))
    # The workers inherit the result.
    create_sandbox_filter()
    with open(0, 'rb', closefd=False) as requests:
        for request in map(json.loads, requests):
            if 'preload' in request:
                load_code(request.pop('preload'))
            fork_daemon(call_back(request['socket'], request['id'], STREAMS + 'di'))
    reap_daemons(0)


def reap_daemons(options: int) -> None:
    """Needs no report, because the executor sees the exit of a daemon on its streams."""
    with contextlib.suppress(ChildProcessError):
        while os.waitpid(-1, options)[0]:
            pass


def fork_daemon(streams: list[int]) -> None:
    # A collection in the fork would write to all objects, and so copy their pages.
    gc.freeze()
    try:
        if os.fork() == 0:
            become_daemon(streams)
    except OSError as fault:
        os.write(streams[STREAMS.index('e')], str(fault).encode())
    for handle in streams:
        os.close(handle)


def become_daemon(streams: list[int]) -> NoReturn:
    try:
        take_streams(streams)
        signal.signal(signal.SIGCHLD, signal.SIG_DFL)
        os.setsid()
        os.chdir('/')
        run_mount()
    except BaseException as error:
        sys.excepthook(type(error), error, error.__traceback__)
    finally:
        os._exit(0)
