"""Reports the items of a part in order, for scripts and for commands. After too many failures, or at the end of the
time slice, the rest of the part is returned to the leader."""

from __future__ import annotations

from time import monotonic

from .channel import U32, Channel, Message

TYPE_CHECKING = False
if TYPE_CHECKING:
    from .heads import MapHead
    from .outcomes import Outcome
    from .state import State

FAILURES_MAX = 20
FLUSH_BYTES = 64 * 1024
FLUSH_S = 0.05


class Full(Exception):
    """Too many items failed, or the time slice or the input has ended, so the rest of the part is returned to the leader."""


class Reporter:
    """The base of both mappers. `at`: the next item; `sent`: the end of the items that the executor has; `size`: the
    size of the results between them."""

    def __init__(self, channel: Channel, state: State, head: MapHead) -> None:
        self.channel = channel
        self.to = head['to']
        self.at = self.sent = head['from']
        self.size = 0
        self.failed = 0
        self.failures_max = get_failures_max(head)
        self.slice_end = begin_slice(head, state)
        # Without effects, items that have begun may run again.
        self.may_have_effects = head.get('mayHaveEffects', False)

    def flush(self) -> None:
        """Sends the results that are finished. The executor keeps them even if this process exits."""
        raise NotImplementedError

    def _advance(self) -> None:
        self.at += 1

    def _send_results(self, count: int, lines: bytes) -> None:
        self.channel.send(Message.RESULTS, U32.pack(count), lines, b'\n')

    def report(self, outcome: Outcome) -> None:
        """Sends the outcome of the next item after the finished results. Raises Full if too many items have failed."""
        self.flush()
        self.channel.send_frames(outcome.frame)
        self._advance()
        self.sent = self.at
        self.failed += outcome.failures
        if self.failed >= self.failures_max:
            raise Full


def get_failures_max(head: MapHead) -> int:
    return 1 if head.get('endsAtFailure') else FAILURES_MAX


def begin_slice(head: MapHead, state: State) -> float:
    """Returns the time at which the time slice of the part ends, on the clock of `monotonic`. The progress counter
    shows the executor that the slice has begun."""
    run_ms = head.get('runMs')
    if run_ms is None:
        return float('inf')
    end = monotonic() + run_ms / 1000
    state.view[4] += 1
    return end
