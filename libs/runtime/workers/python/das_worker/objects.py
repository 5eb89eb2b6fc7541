"""Objects for scripts: `das.put(data)` stores bytes in the cluster, and `das.object(sha256)` returns the path of a file
that contains these bytes. The executor transfers the bytes, so the script needs no network access."""

from __future__ import annotations

import re
import threading
from functools import wraps

from .channel import Message
from .state import current

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterable
    from os import PathLike
    from typing import Any

    from das_sandbox.json_types import JsonObject

    from .state import State

NAME = re.compile(r'[0-9a-f]{64}\Z')
# Maximum number of bytes in a frame. The executor stores objects in pages of this size.
PAGE = 1024 * 1024


class ObjectError(Exception):
    """An object cannot be read or stored."""


ObjectError.__module__ = 'das'


def teach(das: Any, state: State) -> None:
    """Adds the object functions to the module that scripts import."""
    locks = state.locks

    def answer(question: JsonObject, key: str) -> str:
        reply = locks.find().channel.ask(question)
        if key not in reply:
            raise ObjectError(reply.get('reason', 'the object is unavailable'))
        return reply[key]

    def move_to_main(function: Callable[..., str]) -> Callable[..., str]:
        """Lets the threads of items that run at once use a function. Only the main thread may read the channel."""

        @wraps(function)
        def call(*args: Any, **kwargs: Any) -> str:
            call_in_main = state.call_in_main
            if call_in_main and locks.channel.ours and threading.current_thread() is not threading.main_thread():
                return call_in_main(lambda: function(*args, **kwargs))
            return function(*args, **kwargs)

        return call

    @move_to_main
    def open_object(sha256: object) -> str:
        """Returns the path of a read-only file with the object. The file exists until the end of the part."""
        if not isinstance(sha256, str) or not NAME.match(sha256):
            raise ValueError('das.object: expected a SHA-256 with 64 hexadecimal digits, received %.100r' % (sha256,))
        locks.find().check('das.object', ObjectError)
        return answer({'op': 'open', 'sha256': sha256}, 'path')

    @move_to_main
    def put(data: bytes | bytearray | memoryview | str | PathLike[str]) -> str:
        """Stores bytes or the content of a file, and returns the SHA-256. The object is kept as long as the job."""
        locks.find().check('das.put', ObjectError)
        if isinstance(data, (bytes, bytearray, memoryview)):
            view = memoryview(data).cast('B')
            pages = (view[at : at + PAGE] for at in range(0, len(view), PAGE))
            return send(pages)
        with open(data, 'rb') as file:
            return send(iter(lambda: file.read(PAGE), b''))

    def send(pages: Iterable[bytes | memoryview]) -> str:
        for page in pages:
            locks.find().channel.send(Message.OBJECT_BYTES, page)
            state.advance()
        started = current.get()
        return answer({'op': 'store', 'item': started.number if started else state.view[0]}, 'sha256')

    das.ObjectError, das.object, das.put = ObjectError, open_object, put
