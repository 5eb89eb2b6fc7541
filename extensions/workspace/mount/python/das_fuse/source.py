"""The files of the submitter, as the `MountSource` of the executor reports them. No method waits: it returns a known
answer, or sends the question and raises Pending."""

from __future__ import annotations

import binascii
import errno
import itertools
import os
from collections import Counter

from .outcomes import PATH_CHARS_MAX, Failure, Fallback, Pending

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Sequence
    from typing import Any, TypeVar

    from das_sandbox.json_types import JsonObject

    Key = tuple[Any, ...]
    T = TypeVar('T')

# A cache that deletes an extent this often before it can be read is too small.
LOSSES_MAX = 5


class Source:
    def __init__(self, send: Callable[[JsonObject], None], extent_bytes: int, prefixes: Sequence[str]) -> None:
        self.extent_bytes = extent_bytes
        self._prefixes = prefixes
        self._send = send
        self._numbers = itertools.count()
        self._keys: dict[int, Key] = {}
        self._asked: set[Key] = set()
        # None means that the executor could not get the answer.
        self._answers: dict[Key, JsonObject | None] = {}
        self._losses: Counter[Key] = Counter()

    def stat(self, path: str) -> JsonObject:
        """Returns `PathFacts`."""
        if len(path) > PATH_CHARS_MAX:
            raise Fallback('unsupported', path, 'uses a path that is too long')
        return self._ask(('stat', path), {'ask': 'stat', 'path': path})

    def list(self, path: str) -> dict[str, JsonObject]:
        """Returns the `PathFacts` of each name in a folder."""
        listing = self._ask(('list', path), {'ask': 'list', 'path': path})
        if 'error' in listing:
            raise Failure.from_name(listing['error'])
        return {name: self._keep_facts(os.path.join(path, name), facts) for name, facts in listing['names']}

    def read_attributes(self, path: str) -> dict[str, bytes | None]:
        """Returns the extended attributes of a path. The value is None if it stays with the submitter."""
        answer = self._ask(('attributes', path), {'ask': 'attributes', 'path': path})
        return {
            one['name']: binascii.a2b_base64(one['value']) if 'value' in one else None for one in answer['attributes']
        }

    def fetch(self, path: str, entry: JsonObject, extent: int) -> str:
        """Returns the file of an extent in the cache."""
        question = {'ask': 'fetch', 'path': path, 'entry': entry, 'extent': extent}
        answer = self._ask(('fetch', entry['version'], extent), question)
        if 'error' in answer:
            raise Failure.from_name(answer['error'])
        return answer['file']

    def read(self, path: str, entry: JsonObject, offset: int, size: int) -> bytes:
        """Returns bytes of one extent."""
        extent, start = divmod(offset, self.extent_bytes)
        key = ('fetch', entry['version'], extent)
        try:
            data = self._read_cached(entry, extent, start, size)
            if data is None:
                data = read_file(self.fetch(path, entry, extent), start, size)
        except FileNotFoundError:
            self._losses[key] += 1
            if self._losses[key] > LOSSES_MAX:
                raise
            del self._answers[key]
            return self.read(path, entry, offset, size)
        self._losses.pop(key, None)
        if len(data) < size:
            raise Fallback('changed', path)
        return data

    def report(self, fallback: Fallback) -> None:
        """Returns when the executor knows the fallback."""
        self._ask(('fallBack', *fallback.fields.values()), {'ask': 'fallBack', 'reason': fallback.fields})

    def announce_change(self) -> None:
        """Returns when the executor knows that this part changes something. It notes which item is the first to do so."""
        self._ask(('change',), {'ask': 'change'})

    def accept(self, reply: JsonObject, resume: Callable[[Key], None]) -> None:
        """Stores an answer, and resumes the requests that wait for it. Only these see a failure."""
        key = self._keys.pop(reply['reply'])
        self._asked.remove(key)
        self._answers[key] = reply.get('value')
        resume(key)
        if 'value' not in reply:
            self._answers.pop(key, None)

    def forget(self) -> None:
        """Forgets all answers. The executor knows which of them still hold."""
        self._answers.clear()

    def _read_cached(self, entry: JsonObject, extent: int, start: int, size: int) -> bytes | None:
        """The name of an extent contains the version of its file, so an extent that exists is valid."""
        for prefix in self._prefixes:
            try:
                return read_file('%s%s-%d' % (prefix, entry['version'], extent), start, size)
            except FileNotFoundError:
                continue
        return None

    def _keep_facts(self, path: str, facts: JsonObject) -> JsonObject:
        """The first answer about a path holds for the whole part."""
        return self._answers.setdefault(('stat', path), facts) or facts

    def _ask(self, key: Key, question: JsonObject) -> JsonObject:
        if key in self._answers:
            answer = self._answers[key]
            if answer is None:
                raise Failure(errno.EIO)
            return answer
        if key not in self._asked:
            number = next(self._numbers)
            self._keys[number] = key
            self._asked.add(key)
            self._send({'id': number, **question})
        raise Pending(key)


def read_file(path: str, start: int, size: int) -> bytes:
    handle = os.open(path, os.O_RDONLY)
    try:
        return os.pread(handle, size, start)
    finally:
        os.close(handle)


def ask_together(questions: list[Callable[[], T]]) -> list[T]:
    """Sends all questions before it waits for one, so that their latencies overlap."""
    answers, last = [], None
    for question in questions:
        try:
            answers.append(question())
        except Pending as pending:
            last = pending
    if last is not None:
        raise last
    return answers
