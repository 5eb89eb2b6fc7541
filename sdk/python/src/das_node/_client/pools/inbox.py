"""Receives the large results of a session: from shared memory if the worker could reach it, or else from the cluster."""

from __future__ import annotations

from collections.abc import Sized

from das_node._client.api.objects import Objects
from das_node._transfer.arena import create_arena
from das_node._transfer.wire import SHARED_MARK
from das_node.errors import Refused


class Inbox:
    """Only the thread that follows the outcomes of the session may call its methods."""

    def __init__(self, objects: Objects) -> None:
        self._objects = objects
        self._arena = create_arena() if objects.is_workspace_job else None
        # The parameters of the job with which its workers find the arena.
        self.params = {'inbox': self._arena.name} if self._arena else {}

    def load(self, name: str) -> bytearray:
        """Returns a part of a result in a writable buffer, and frees its shared memory. Raises `Refused` if it is missing."""
        if not name.startswith(SHARED_MARK):
            return self._objects.load(name)
        try:
            if self._arena is None:
                raise LookupError('the session has no shared memory')
            data = self._arena.read(name[1:])
        except LookupError as error:
            raise Refused(f'the result of the call is unavailable: {error}', code='OBJECT_NOT_FOUND') from None
        self._arena.free(name[1:])
        return data

    def sweep(self, calls: Sized) -> None:
        """Frees the results of lost and duplicate attempts, unless the session has calls in flight."""
        if self._arena and not calls:
            end = self._arena.find_end()
            # Another thread may have sent a call in the meantime. The result of any later call lies behind `end`.
            if not calls:
                self._arena.free_before(end)

    def close(self) -> None:
        """Frees all results that were not loaded."""
        if self._arena:
            self._arena.close()
