"""Tells the executor where the items are. A thread of its own replies, so the script is never interrupted. The
questions and the replies are in the state file."""

from __future__ import annotations

import _thread
import contextlib
import faulthandler
import json
import os
import signal
import struct
import sys
import traceback
from itertools import dropwhile
from time import monotonic, sleep

from .failures import OURS
from .state import FILE, NO_ITEM

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator
    from types import FrameType
    from typing import Any

    from das_sandbox.json_types import JsonObject

    from .state import State

# Must be shorter than the time after which the executor divides a blocked part (seconds).
LOOK_S = 0.25
QUESTION, QUESTION_AT, ITEMS = struct.Struct('=QQQ'), 256, 1
# The stack of a thread counts toward the memory limit of the job.
THREAD_STACK_BYTES = 256 * 1024
FRAMES_MAX = 40
OTHERS_MAX = 8
STACK_CHARS = 16_000


class Stacks:
    def __init__(self, state: State) -> None:
        self._state = state
        self._main = _thread.get_ident()
        # Opened before the script can change the working directory.
        self._file = os.open(FILE, os.O_RDWR | os.O_APPEND)
        self._is_started = False

    def start(self, is_script: bool) -> None:
        """Starts the thread once. If the limits of the job permit no thread, the job runs without stacks."""
        if self._is_started:
            return
        self._is_started = True
        # The thread inherits this mask, so the signals of the script never go to it. It cannot unblock SIGWINCH itself,
        # because native code may take the interpreter lock before the thread has run its first line.
        mask = signal.pthread_sigmask(signal.SIG_SETMASK, signal.valid_signals() - {signal.SIGWINCH})
        size = _thread.stack_size(THREAD_STACK_BYTES)
        with contextlib.suppress(RuntimeError):
            _thread.start_new_thread(self._serve, ())
        _thread.stack_size(size)
        if is_script:
            # The thread cannot reply while native code holds the interpreter lock. The executor then sends this signal,
            # whose handler needs no lock. All other threads block it, so it ends none of their system calls.
            faulthandler.register(signal.SIGWINCH, self._file)
            mask = {*mask, signal.SIGWINCH}
        signal.pthread_sigmask(signal.SIG_SETMASK, mask)

    def _serve(self) -> None:
        answered = 0
        while True:
            sleep(LOOK_S)
            # No error of this thread may appear in the log of the job.
            with contextlib.suppress(Exception):
                self._state.send_finished()
                question = os.pread(self._file, QUESTION.size, QUESTION_AT)
                number, kind, item = QUESTION.unpack(question.ljust(QUESTION.size, b'\0'))
                if number != answered:
                    answered = number
                    reply = self._list_items() if kind == ITEMS else self._describe(item - 1)
                    os.write(self._file, b'\n%s\n' % json.dumps({'id': number, **reply}).encode())

    def _list_items(self) -> JsonObject:
        return {'items': [[one.number, round((monotonic() - one.since) * 1000)] for one in list(self._state.running)]}

    def _describe(self, wanted: int) -> JsonObject:
        """`wanted`: the number of an item, or -1 for the oldest one."""
        running, item = list(self._state.running.items()), self._state.view[0]
        frames = sys._current_frames()
        del frames[_thread.get_ident()]
        if not running:
            # The main thread and the worker's own threads contain frames of the worker.
            others = [format_thread(one) for one in frames.values() if not any(map(is_ours, list_frames(one)))]
            texts = [format_thread(frames[self._main]), *['Another thread:\n' + one for one in others if one]]
            return to_reply(item, '\n'.join(texts[: OTHERS_MAX + 1]))
        one, future = next((pair for pair in running if pair[0].number == wanted), running[0])
        if not hasattr(future, 'get_coro'):
            return to_reply(one.number, format_thread(frames.get(one.thread)))
        return to_reply(one.number, format_task(future) or format_frames(list_frames(frames[self._main])))


def to_reply(item: int, stack: str) -> JsonObject:
    text = stack.strip('\n')[:STACK_CHARS]
    reply = (
        {'stack': text}
        if text
        else {'note': 'No code of the script runs at the moment: the worker waits for the node.'}
    )
    return reply if item == NO_ITEM else {**reply, 'item': item}


def is_ours(frame: FrameType) -> bool:
    return frame.f_code.co_filename.startswith(OURS)


def list_frames(frame: FrameType | None) -> list[FrameType]:
    """Returns the frames of a thread, the most recent one last."""
    return [one for one, _ in traceback.walk_stack(frame)][::-1] if frame else []


def format_thread(frame: FrameType | None) -> str:
    """The frames of a thread that waits in an event loop say little, so the coroutines of the loop are shown instead."""
    frames = list_frames(frame)
    for at, one in enumerate(frames):
        if one.f_code.co_name == 'run_until_complete' and 'asyncio' in sys.modules:
            tasks = [format_task(task) for task in sys.modules['asyncio'].all_tasks(one.f_locals['self'])]
            if tasks and all(tasks):
                return format_frames(frames[:at]) + '\nAnother task:\n'.join(tasks[: OTHERS_MAX + 1])
    return format_frames(frames)


def format_task(task: Any) -> str:
    """Returns the frames of a task that waits. Returns '' if it runs, because its frames are then in a thread."""
    coroutine = task.get_coro()
    return '' if getattr(coroutine, 'cr_running', False) else format_frames(list(follow_awaits(coroutine)))


def follow_awaits(awaited: Any) -> Iterator[FrameType]:
    while frame := getattr(awaited, 'cr_frame', None) or getattr(awaited, 'gi_frame', None):
        yield frame
        awaited = getattr(awaited, 'cr_await', None) or getattr(awaited, 'gi_yieldfrom', None)


def format_frames(frames: list[FrameType]) -> str:
    """Omits the worker's own frames, and the frames that have called the worker."""
    if any(map(is_ours, frames)):
        frames = [one for one in dropwhile(lambda one: not is_ours(one), frames) if not is_ours(one)]
    places = [(one.f_code.co_filename, one.f_lineno or 0, one.f_code.co_name) for one in frames[-FRAMES_MAX:]]
    return ''.join(traceback.format_list([traceback.FrameSummary(*place) for place in places]))
