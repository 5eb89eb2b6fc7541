"""Runs on a host, as the command of a session. Copies between the streams of sshd and a socket of the node."""

import contextlib
import fcntl
import os
import select
import socket
import sys
import threading

CHUNK_BYTES = 1 << 20
F_SETPIPE_SZ = 1031


def copy(source: int, target: int) -> None:
    """Exits when the source or the target has closed."""
    buffer = memoryview(bytearray(CHUNK_BYTES))
    with contextlib.suppress(OSError):
        while rest := buffer[: os.readv(source, [buffer])]:
            while rest := rest[os.write(target, rest) :]:
                pass
    os._exit(0)


def main() -> None:
    node = socket.socket(socket.AF_UNIX)
    node.connect(sys.argv[1])
    # Larger pieces wake the processes less often.
    with contextlib.suppress(OSError):
        node.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, CHUNK_BYTES)
        os.sched_setscheduler(0, os.SCHED_BATCH, os.sched_param(0))
        for pipe in (0, 1):
            fcntl.fcntl(pipe, F_SETPIPE_SZ, CHUNK_BYTES)
    for ends in ((0, node.fileno()), (node.fileno(), 1)):
        threading.Thread(target=copy, args=ends, daemon=True).start()
    # sshd can keep a dead connection for hours, which blocks both threads.
    hangup = select.poll()
    hangup.register(node, select.POLLHUP)
    hangup.poll()
    os._exit(0)


main()
