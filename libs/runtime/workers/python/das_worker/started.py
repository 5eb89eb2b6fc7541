"""An item that runs next to others."""

from __future__ import annotations

from time import monotonic

TYPE_CHECKING = False
if TYPE_CHECKING:
    from .outcomes import Outcome


class Started:
    """An item that has started. `ran_s`, `idle_s`: the time since its start and since its last progress."""

    def __init__(self, number: int) -> None:
        self.number, self.since = number, monotonic()
        self.ran_s = self.idle_s = 0.0
        self.outcome: Outcome | None = None
