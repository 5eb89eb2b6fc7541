"""Stops a hook (`on_success` or `on_failure`) if the executor no longer confirms that the hook may run. The worker
measures the time, so a hook also stops if the executor is suspended."""

from __future__ import annotations

from time import monotonic

from das_sandbox.limits import end_group

TYPE_CHECKING = False
if TYPE_CHECKING:
    from .state import State

LOOK_S = 0.1


class Lease:
    """Kills this process and its child processes if the executor sends no confirmation for `seconds`. This is not
    possible while native code holds the interpreter lock."""

    def __init__(self, state: State, seconds: float) -> None:
        import threading

        self._state = state
        self._seconds = seconds
        self._over = threading.Event()
        # A daemon thread does not prevent the process from exiting when its main thread ends.
        threading.Thread(target=self._watch, name='das-lease', daemon=True).start()

    def _watch(self) -> None:
        seen, since = self._state.view[2], monotonic()
        while not self._over.wait(min(LOOK_S, self._seconds / 10)):
            now = self._state.view[2]
            if now != seen:
                seen, since = now, monotonic()
            elif monotonic() - since > self._seconds:
                end_group()

    def end(self) -> None:
        self._over.set()
