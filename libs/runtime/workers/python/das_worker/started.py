"""The start and the end of an item."""

from __future__ import annotations

from time import monotonic
from typing import NamedTuple

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable


class Outcome(NamedTuple):
    """The end of an item. `report` sends it, and must be called in the order of the items."""

    report: Callable[[], None]
    is_failure: bool


class Started:
    """An item that has started. `ran_s`, `idle_s`: the time since its start and since its last progress."""

    def __init__(self, number: int) -> None:
        self.number, self.since = number, monotonic()
        self.ran_s = self.idle_s = 0.0
        self.outcome: Outcome | None = None
