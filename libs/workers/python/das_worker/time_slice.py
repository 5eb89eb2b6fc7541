"""The time slice of a part. The executor divides a part that an item blocks after its slice, and relies on two rules: the
worker starts no item after the slice, and finished results do not wait for the item that runs."""

from __future__ import annotations

import _thread
import contextlib
import signal
from time import monotonic, sleep

from .channel import Closed

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable

    from das_sandbox.json_types import JsonObject

    from .state import State

# Time between two calls of the background sender (seconds). It is shorter than the time after which the executor acts.
SEND_S = 0.15
# The stack counts towards the memory limit of the job, and the default is 8 MiB.
STACK_BYTES = 256 * 1024


def begin_slice(head: JsonObject, state: State) -> float:
    """Returns the time at which the time slice of the part ends, on the clock of `monotonic`. The progress counter
    shows the executor that the slice has begun."""
    run_ms = head.get('runMs')
    if run_ms is None:
        return float('inf')
    end = monotonic() + run_ms / 1000
    state.view[1] += 1
    return end


class BackgroundSender:
    """Sends finished results while an item occupies the main thread. One thread serves all parts of the worker."""

    def __init__(self) -> None:
        self._send: Callable[[], None] | None = None

    def use(self, send: Callable[[], None]) -> None:
        """Calls `send` regularly, until the next call of this method."""
        is_started, self._send = self._send is not None, send
        if is_started:
            return
        before = _thread.stack_size(STACK_BYTES)
        # If a limit of the job forbids the thread, the results wait for the end of the item.
        with contextlib.suppress(RuntimeError):
            _thread.start_new_thread(self._run, ())
        _thread.stack_size(before)

    def _run(self) -> None:
        signal.pthread_sigmask(signal.SIG_BLOCK, signal.valid_signals())
        while self._send:
            sleep(SEND_S)
            # The main thread meets the same errors, and handles them.
            with contextlib.suppress(Closed, MemoryError):
                self._send()


background_sender = BackgroundSender()
