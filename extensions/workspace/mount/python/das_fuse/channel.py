"""A connection to the executor, with one JSON message in each line."""

from __future__ import annotations

import contextlib
import errno
import json
import socket

TYPE_CHECKING = False
if TYPE_CHECKING:
    from das_sandbox.json_types import JsonObject

READ_BYTES = 64 * 1024


class Channel:
    def __init__(self, descriptor: int) -> None:
        self.socket = socket.socket(fileno=descriptor)
        self.socket.set_inheritable(False)
        self._rest = bytearray()

    def send(self, message: JsonObject) -> None:
        # If the executor has gone, `receive` reports it.
        with contextlib.suppress(ConnectionError):
            self.socket.sendall(json.dumps(message).encode() + b'\n')

    def send_failure(self, step: str, fault: Exception) -> None:
        """Reports the step at which the start has failed."""
        code = errno.errorcode.get(getattr(fault, 'errno', 0), '')
        self.send({'failed': {'step': step, 'code': code, 'message': str(fault)}})

    def receive(self) -> list[JsonObject]:
        """Reads once, and returns the messages that are complete. Raises EOFError if the executor has gone."""
        try:
            piece = self.socket.recv(READ_BYTES)
        except ConnectionError:
            piece = b''
        if not piece:
            raise EOFError
        self._rest += piece
        if b'\n' not in piece:
            return []
        *lines, self._rest = self._rest.split(b'\n')
        return [json.loads(line) for line in lines]
