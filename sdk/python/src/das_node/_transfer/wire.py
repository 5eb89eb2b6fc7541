"""The text in which values travel between the client and its workers. Both sides use this module.

    value   = (base64 of a pickle | "@" place of a pickle) {"," place of a buffer}
    place   = digest | "#" name in shared memory
    item    = value of the function " " (value of (args, kwargs) | "*" value of a list of args) " " stream " " index ["^" if it may have run]
    stream  = the name that `streams` gives to a `submit` or a map; index is the position of the first call in that map
    result  = outcome " " name of the node
    outcome = [report] (value of the result | "!" value of (value of the exception or None, type name, message, traceback))
            | "*" value of (size for later chunks, list of small results or outcomes) | "#" if a buffer is out of reach
    report  = "~" [value of (warnings, state changes of `lost_state`, log records)] "~"; only if the call has printed, warned or logged
    warning = (value of the object or None, nearest built-in class, message, file, line, count, module, imported module)

A digest is the SHA-256 of an object in the cluster. Large buffers, such as the bytes of arrays, are separate objects.
So each is stored once, whatever value contains it, and the pickle never holds a copy.
"""

from __future__ import annotations

import pickle
from binascii import a2b_base64, b2a_base64
from collections.abc import Callable
from typing import Any

PROTOCOL = 5
ERROR_MARK = '!'
REPORT_MARK = '~'
CHUNK_MARK = '*'
REPEAT_MARK = '^'
SHARED_MARK = '#'
# Each object costs a request and an open file. So smaller buffers, and any further ones, stay in the pickle.
BUFFER_BYTES_MIN = 64 * 1024
BUFFERS_MAX = 32


def encode(value: object, dumps: Callable[..., bytes], store: Callable[[Any], str], inline_max: int) -> str:
    """Returns the text of a value. `store` gets each pickle or buffer above `inline_max` bytes, and returns its place."""
    buffers: list[pickle.PickleBuffer] = []

    def keep_inline(buffer: pickle.PickleBuffer) -> bool:
        if buffer.raw().nbytes <= max(inline_max, BUFFER_BYTES_MIN) or len(buffers) >= BUFFERS_MAX:
            return True
        buffers.append(buffer)
        return False

    body = dumps(value, PROTOCOL, buffer_callback=keep_inline)
    # Nothing is stored for a value that cannot be pickled.
    places = [store(buffer) for buffer in buffers]
    return ','.join([encode_inline(body) if len(body) <= inline_max else '@' + store(body), *places])


def encode_inline(body: bytes) -> str:
    """Returns the text of a pickle that needs no objects."""
    return b2a_base64(body, newline=False).decode()


def decode(text: str, load: Callable[[str], Any], loads: Callable[..., Any] = pickle.loads) -> Any:
    """Returns the value of a text. `load` returns the bytes of an object in a writable buffer."""
    if text[0] != '@' and ',' not in text:
        return loads(a2b_base64(text))
    body, *digests = text.split(',')
    pickled = load(body[1:]) if body[0] == '@' else a2b_base64(body)
    # Loading frees shared memory, so it must also happen if `loads` fails.
    buffers = [load(digest) for digest in digests]
    return loads(pickled, buffers=buffers)
