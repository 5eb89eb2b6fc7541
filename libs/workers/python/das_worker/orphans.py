"""The processes that the items of a command leave running on a copy. The files of a part return when the part ends, so it
waits for these processes."""

from __future__ import annotations

import contextlib
import os

from das_sandbox.limits import adopt_orphans

TYPE_CHECKING = False
if TYPE_CHECKING:
    from das_sandbox.json_types import JsonObject


class Orphans:
    def __init__(self, head: JsonObject) -> None:
        self._are_awaited = bool(head.get('workspace', {}).get('isCopy'))
        if self._are_awaited:
            adopt_orphans()

    def wait(self) -> None:
        """Returns when all descendants of this process have ended. No item may be running."""
        with contextlib.suppress(ChildProcessError):
            while self._are_awaited:
                os.wait()
