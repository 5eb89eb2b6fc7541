"""Counts the calls that each machine has run. The cluster counts only items, and one item can hold many calls."""

from __future__ import annotations

import threading
from collections import Counter

from das_node._client.lifetime import reset_now_and_after_fork

OWN_MACHINE = 'this machine'


class Shares:
    """The calls of a pool or a cluster. A pool also adds its calls to `whole`. All threads may use it."""

    def __init__(self, whole: Shares | None = None) -> None:
        self._whole = whole
        reset_now_and_after_fork(self)

    def _reset(self) -> None:
        self._calls = Counter[str]()
        self._lock = threading.Lock()

    def add(self, machine: str, calls: int) -> None:
        with self._lock:
            self._calls[machine] += calls
        if self._whole:
            self._whole.add(machine, calls)

    def read(self) -> dict[str, int]:
        """Returns the calls by machine, with the largest share first."""
        with self._lock:
            return dict(self._calls.most_common())
