"""Turns a forked process into a worker: sets its streams, user and environment. Then the process runs the worker's code
or another program."""

from __future__ import annotations

import json
import os
import signal
import socket
import sys

from . import limits, native
from .title import show_role

TYPE_CHECKING = False
if TYPE_CHECKING:
    from das_sandbox.json_types import JsonObject

# The letters of the output, the errors and the channel, which become the descriptors from 1 on.
STREAMS = 'oec'
# All descriptors of the fork server are lower than this number, because the fork server has few open files.
FILES_MAX = 4096
HANDLED = (signal.SIGCHLD, signal.SIGTERM, signal.SIGINT, signal.SIGHUP)


def forget_signals() -> None:
    signal.set_wakeup_fd(-1)
    for handled in HANDLED:
        signal.signal(handled, signal.SIG_DFL)


def call_back(path: str, name: str, kinds: str = STREAMS) -> list[int]:
    """Connects the worker's streams to the executor."""
    streams = []
    for kind in kinds:
        stream = socket.socket(socket.AF_UNIX)
        stream.connect(path)
        stream.sendall((name.ljust(32) + kind).encode())
        streams.append(stream.detach())
    return streams


def take_streams(streams: list[int]) -> None:
    """Moves the streams to the numbers at which a worker expects them. Closes all other files."""
    # First moves all streams to high numbers, so that no move overwrites a stream that has not been moved yet.
    high = [os.dup2(handle, 100 + place) for place, handle in enumerate(streams)]
    os.dup2(os.open('/dev/null', os.O_RDONLY), 0)
    for number, handle in enumerate(high, 1):
        os.dup2(handle, number)
    os.closerange(len(streams) + 1, FILES_MAX)


def take_account(uid: int | None) -> None:
    if uid is not None:
        os.setgroups([])
        os.setgid(uid)
        os.setuid(uid)
    # After a change of user, the kernel denies a process access to its own files in /proc. Without this call, the
    # script could not open /dev/stdin.
    native.prctl(native.PR_SET_DUMPABLE, 1)


def live(request: JsonObject, parent: int, counted_alone: bool = False) -> None:
    """Runs the worker. Never returns. `counted_alone`: the kernel counts the processes of this worker separately,
    although the worker has no user ID of its own."""
    os.environ.clear()
    os.environ.update(request['env'])
    if request.get('exec'):
        limits.confine(request['limits'])
        limits.become(request['exec'], request['env'])
    show_role('worker')
    sys.argv = ['']
    head = json.loads(take(int.from_bytes(take(5)[:4], 'little')))
    sys.modules['das_worker.main'].start({**head, 'parent': parent, 'ownAccount': head['ownAccount'] or counted_alone})


def take(size: int) -> bytes:
    taken = b''
    while len(taken) < size:
        piece = os.read(3, size - len(taken))
        if not piece:
            os._exit(70)
        taken += piece
    return taken
