"""A thread that works while the script is busy: it sends finished results, and tells the executor which items run at
once. The questions and the replies are in the state file."""

from __future__ import annotations

import _thread
import contextlib
import json
import os
import signal
import struct
from time import monotonic, sleep

from .state import State

# Must be shorter than the time after which the executor divides a blocked part (seconds).
LOOK_S = 0.25
QUESTION, QUESTION_AT = struct.Struct('=Q'), 256
REPLY_AT = 512
# The stack of a thread counts toward the memory limit of the job.
THREAD_STACK_BYTES = 256 * 1024


class Watcher:
    def __init__(self, state: State) -> None:
        self._state = state
        self._is_started = False

    def start(self) -> None:
        """Starts the thread once. If the limits of the job permit no thread, the job runs without it."""
        if self._is_started:
            return
        self._is_started = True
        # The thread inherits this mask, so the signals of the script never go to it.
        mask = signal.pthread_sigmask(signal.SIG_SETMASK, signal.valid_signals())
        size = _thread.stack_size(THREAD_STACK_BYTES)
        with contextlib.suppress(RuntimeError):
            _thread.start_new_thread(self._serve, ())
        _thread.stack_size(size)
        signal.pthread_sigmask(signal.SIG_SETMASK, mask)

    def _serve(self) -> None:
        answered = 0
        while True:
            sleep(LOOK_S)
            # No error of this thread may appear in the log of the job.
            with contextlib.suppress(Exception):
                self._state.send_finished()
                question = os.pread(self._state.handle, QUESTION.size, QUESTION_AT)
                (number,) = QUESTION.unpack(question.ljust(QUESTION.size, b'\0'))
                if number != answered:
                    answered = number
                    reply = json.dumps({'id': number, 'items': self._list_items()})
                    os.pwrite(self._state.handle, b'\n%s\n' % reply.encode(), REPLY_AT)

    def _list_items(self) -> list[tuple[int, int]]:
        return [(one.number, round((monotonic() - one.since) * 1000)) for one in self._state.list_running()]
