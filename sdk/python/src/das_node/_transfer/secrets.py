"""Keeps the values of `env=` out of the exceptions, warnings and log records that the cluster stores (ADR 29).

The worker replaces these values in a pickle by asterisks, and says where they were. The client has the values, so its
caller gets the original.
"""

from __future__ import annotations

import json
import pickle
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from contextvars import ContextVar
from functools import lru_cache
from typing import Any
from urllib.parse import quote, unquote

# A masked part of a pickle: its position, its length, a variable, and a position in the spellings of that variable.
Span = tuple[int, int, str, int]

# These two limits are those for the log of a job. Shorter values are not masked.
SECRET_CHARS_MIN = 6
# A text can contain only a part of a value, so every piece of this length is masked.
PIECE_BYTES = 12
# The password of a URL, also in its query, and the password in a connection string.
PASSWORD = re.compile(r'://[^/\s:]*:([^/\s]+)@|password=([^&;\s]+)', re.IGNORECASE)

_revealed: ContextVar[Mapping[str, str]] = ContextVar('das_secrets')


def select_secrets(variables: Mapping[str, str]) -> dict[str, str]:
    """Returns the secrets among the variables of a worker. Its node names them."""
    return {name: variables[name] for name in variables.get('DAS_MASKED_VARIABLES', '').split() if name in variables}


def mask_dumps(dumps: Callable[..., bytes], secrets: Mapping[str, str] | None) -> Callable[..., bytes]:
    """Returns a function like `dumps` that masks the secrets."""
    if not secrets:
        return dumps

    def dump(value: object, protocol: int, buffer_callback: object = None) -> bytes:
        # Without the callback, the buffers stay in the pickle, where they are searched too.
        body = dumps(value, protocol)
        spans = _find_spans(body, secrets)
        return pickle.dumps(_Masked(body, spans), protocol) if spans else body

    return dump


@contextmanager
def reveal(secrets: Mapping[str, str]) -> Iterator[None]:
    """Restores these secrets in the pickles that this thread loads."""
    token = _revealed.set(secrets)
    try:
        yield
    finally:
        _revealed.reset(token)


class _Masked:
    """Unpickles as the value of `body`."""

    def __init__(self, body: bytes, spans: Sequence[Span]) -> None:
        self._body = bytearray(body)
        self._spans = spans
        for at, length, _, _ in spans:
            self._body[at : at + length] = b'*' * length

    def __reduce__(self) -> tuple[Any, ...]:
        return load_masked, (self._body, self._spans)


def load_masked(body: bytearray, spans: Sequence[Span]) -> Any:
    """The variables that a node has added stay masked."""
    secrets = _revealed.get({})
    for at, length, name, start in spans:
        if name in secrets:
            body[at : at + length] = _describe(secrets[name])[0][start : start + length]
    return pickle.loads(body)


@lru_cache(maxsize=256)
def _describe(value: str) -> tuple[bytes, dict[bytes, int]]:
    """Returns all spellings of a value as one text, and the position of each piece in it."""
    lines = [line for line in map(str.strip, re.split(r'[\r\n]', value)) if len(line) >= SECRET_CHARS_MIN]
    passwords = [''.join(groups) for groups in PASSWORD.findall(value)]
    lines += [text for text in (*passwords, *map(unquote, passwords)) if len(text) >= SECRET_CHARS_MIN]
    whole = b''
    pieces: dict[bytes, int] = {}
    for line in lines:
        texts = (line, repr(line)[1:-1], json.dumps(line)[1:-1], quote(line, safe='', errors='surrogatepass'))
        for spelling in (text.encode(errors='surrogatepass') for text in texts):
            for start in range(max(1, len(spelling) - PIECE_BYTES + 1)):
                pieces.setdefault(spelling[start : start + PIECE_BYTES], len(whole) + start)
            whole += spelling
    return whole, pieces


def _find_spans(body: bytes, secrets: Mapping[str, str]) -> list[Span]:
    """The spans can overlap, because all of them restore the same bytes."""
    spans: list[Span] = []
    for name, value in secrets.items():
        for piece, start in _describe(value)[1].items():
            at = body.find(piece)
            while at >= 0:
                spans.append((at, len(piece), name, start))
                at = body.find(piece, at + 1)
    return spans
