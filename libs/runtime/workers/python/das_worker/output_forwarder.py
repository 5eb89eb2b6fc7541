"""Passes the output of one item to the executor while the command writes it. The executor stores it, so the output needs
no memory or disk here, and it survives this worker."""

from __future__ import annotations

import struct
from binascii import a2b_base64, b2a_base64
from time import monotonic, time

from .channel import Channel, Message
from .encode import check_result
from .failures import Limit
from .piping import TAIL_BYTES, describe_ending

TYPE_CHECKING = False
if TYPE_CHECKING:
    from das_sandbox.json_types import JsonObject

    from .command import Command
    from .piping import Run

# The number of the item, and the descriptor of its stream.
HEAD = struct.Struct('<QB')


class OutputForwarder:
    def __init__(self, channel: Channel, command: Command, item: int) -> None:
        self._channel, self._command, self._item = channel, command, item
        self._size = 0
        self._started_at, self._began = time(), monotonic()
        # The end of standard output, which explains a failure without standard error.
        self.tail = b''
        # For a command that returns JSON, standard output is a value, which the worker must check as a whole.
        self.pieces: list[bytes] = []
        self._journal = command.state.journal
        # The two streams, for the journal. None if it has no room for them.
        self._held: dict[str, list[bytes]] | None = {}

    def on_output(self, piece: bytes) -> None:
        """Raises Limit."""
        self._size += len(piece)
        self._hold('stdout', piece)
        self.tail = piece[-TAIL_BYTES:] if len(piece) >= TAIL_BYTES else (self.tail + piece)[-TAIL_BYTES:]
        if self._command.as_json:
            check_result(self._size)
            return self.pieces.append(piece)
        if self._size > self._command.output_bytes_max:
            raise Limit('itemOutput', 'the output has more than %d bytes' % self._command.output_bytes_max)
        self._channel.send(Message.ITEM_OUTPUT, HEAD.pack(self._item, 1), piece)

    def on_error(self, piece: bytes) -> None:
        self._hold('stderr', piece)
        self._channel.send(Message.ITEM_OUTPUT, HEAD.pack(self._item, 2), piece)

    def _hold(self, stream: str, piece: bytes) -> None:
        if self._journal is None or self._held is None:
            return
        if self._journal.hold(len(piece)):
            self._held.setdefault(stream, []).append(piece)
        else:
            self._release()

    def _release(self) -> dict[str, list[bytes]] | None:
        held, self._held = self._held, None
        if self._journal and held:
            self._journal.hold(-sum(len(piece) for pieces in held.values() for piece in pieces))
        return held

    def take_held(self) -> JsonObject | None:
        """Returns the output in the form of the journal, and forgets it. Returns None if it was not kept."""
        held = self._release()
        return held and {name: b2a_base64(b''.join(pieces), newline=False).decode() for name, pieces in held.items()}

    def replay(self, result: JsonObject) -> JsonObject:
        """Passes on the output of a result that an earlier attempt has recorded, and returns the result. Raises Limit."""
        for stream, add in (('stdout', self.on_output), ('stderr', self.on_error)):
            if stream in result:
                add(a2b_base64(result[stream]))
        return result

    def describe(self, run: Run) -> JsonObject:
        """Returns how the run has ended. Call it at that time."""
        if not self._command.spec.get('timed'):
            return describe_ending(run.exit)
        times = {'startedAt': round(self._started_at * 1000), 'runMs': round((monotonic() - self._began) * 1000)}
        return {**describe_ending(run.exit), **times, 'slot': int(run.env['PARALLEL_JOBSLOT'])}
