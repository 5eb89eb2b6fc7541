"""Stores and loads objects: bytes in the cluster, named by their SHA-256."""

from __future__ import annotations

import time
import weakref
from collections.abc import Iterable
from hashlib import sha256
from pickle import PickleBuffer
from typing import Any, NamedTuple
from zlib import crc32

from das_node._transfer.shared_arrays import Shared, SharedArrays, find_owner
from das_node.errors import Refused

from .connection import Connection

# The deadline of a socket applies to a whole write, so large objects are written in pieces of this size.
PIECE_BYTES = 1024 * 1024
# The cluster keeps the objects of a deleted job for 30 s. After this time, the client asks again for an object (s).
TRUSTED_FOR = 15.0


class Seen(NamedTuple):
    """What the memory of an array contained when it was last read. `watch` removes the entry when the array is freed."""

    digest: str
    checksum: int
    read_at: float
    watch: object


class Restorable(str):
    """A digest with the bytes of its object. The cluster deletes the objects of a session, but a later one may need them."""

    view: memoryview

    def __reduce__(self) -> tuple[Any, ...]:
        return str, (str(self),)


class Objects:
    """The objects of one cluster. Nothing is uploaded twice, and no buffer is copied."""

    def __init__(self, connection: Connection, is_workspace_job: bool) -> None:
        # Whether the workers that get these objects have the files and the processes of this machine.
        self.is_workspace_job = is_workspace_job
        self._connection = connection
        self._stored: dict[str, float] = {}
        self._arrays: dict[tuple[int, int], Seen] = {}
        # None after a worker has failed to open a shared array.
        self.shared: SharedArrays | None = SharedArrays()

    def share(self, data: bytes | PickleBuffer, since: float) -> Shared | None:
        """Returns the name of a copy of an array in shared memory. None if the cluster must store the data."""
        array = memoryview(data).obj
        if isinstance(data, bytes) or not hasattr(array, '__array_interface__') or (shared := self.shared) is None:
            return None
        return shared.share(array, data.raw(), since)

    def store(self, data: bytes | PickleBuffer, since: float) -> str:
        """Stores bytes and returns their digest. An array is not read again if it was read after `since`."""
        view = memoryview(data) if isinstance(data, bytes) else data.raw()
        array = memoryview(data).obj
        is_array = hasattr(array, '__array_interface__')
        digest = self._identify(array, view, since) if is_array else sha256(view).hexdigest()
        self._ensure_stored(digest, view)
        digest = Restorable(digest)
        digest.view = view
        return digest

    def restore(self, digests: Iterable[str]) -> None:
        """Stores objects again, if the cluster has deleted them."""
        for digest in digests:
            if isinstance(digest, Restorable):
                self._ensure_stored(str(digest), digest.view)

    def _identify(self, array: Any, view: memoryview, since: float) -> str:
        """Returns the digest of an array. It is computed again only if a much faster checksum shows a change."""
        now, arrays, key = time.monotonic(), self._arrays, (array.__array_interface__['data'][0], len(view))
        seen = arrays.get(key)
        if seen and seen.read_at > since:
            return seen.digest
        checksum = crc32(view)
        digest = seen.digest if seen and seen.checksum == checksum else sha256(view).hexdigest()
        arrays[key] = Seen(digest, checksum, now, weakref.ref(find_owner(array), lambda _: arrays.pop(key, None)))
        return digest

    def _ensure_stored(self, digest: str, view: memoryview) -> None:
        # The monotonic clock does not advance while the machine sleeps.
        now = time.time()
        if now - self._stored.get(digest, -TRUSTED_FOR) >= TRUSTED_FOR:
            if self._connection.call('POST', '/v1/objects/missing', {'sha256': [digest]})['sha256']:
                self._upload(digest, view)
            if len(self._stored) >= 10_000:
                self._stored.clear()
            self._stored[digest] = now

    def _upload(self, digest: str, view: memoryview) -> None:
        pieces = [view[start : start + PIECE_BYTES] for start in range(0, len(view), PIECE_BYTES)]
        try:
            self._connection.request(
                'PUT', f'/v1/objects/{digest}', pieces, {'Content-Type': 'application/octet-stream'}
            )
        except Refused as error:
            if error.code == 'OBJECT_MISMATCH':
                error.hint = 'do not change an array until the calls that use it have ended, or pass a copy'
            raise

    def load(self, digest: str) -> bytearray:
        """Returns the bytes of an object in a writable buffer."""

        def download(url: str) -> bytearray:
            with self._connection.open(url, 'GET', f'/v1/objects/{digest}') as (response, _):
                if response.length is None:
                    return bytearray(response.read())
                data = bytearray(response.length)
                if response.readinto(data) < len(data):
                    raise ConnectionError('the response is incomplete')
                return data

        return self._connection.repeat(download)
