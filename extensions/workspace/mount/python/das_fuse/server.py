"""The loop of the daemon. It handles all requests in one thread, and never waits for a single answer."""

from __future__ import annotations

import errno
import mmap
import os
import select
from functools import partial

from . import protocol as fuse
from .clock import clock
from .kept_names import KeptNames
from .operations import Operations
from .outcomes import Blocked, Failure, Fallback, Pending
from .software import SoftwareOperations

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any

    from das_sandbox.json_types import JsonObject

    from .channel import Channel
    from .overlay import Overlay

    Step = Callable[[], None]
    Fail = Callable[[int], None]

# Before a part ends, the daemon handles at most this number of queued requests. A program could send them without end.
QUEUED_MAX = 4096


class Server:
    """`device` and `shared_memory`: the descriptors of /dev/fuse and of the worker's /dev/shm."""

    def __init__(self, executor: Channel, overlay: Overlay, plan: JsonObject, device: int, shared_memory: int) -> None:
        self._executor, self._overlay, self._source = executor, overlay, overlay.tree.source
        self._device, self._shared_memory = device, shared_memory
        self._names = KeptNames(device, plan.get('keepsNames', False))
        kind = SoftwareOperations if plan.get('isSoftware') else Operations
        self._operations = kind(overlay, (plan['uid'], plan['gid']), self._names, self._tell_kernel)
        # The ID of the request that waits for the expiry of the names.
        self._beginning = 0
        # Only the pages that a request has filled use memory.
        self._buffer = memoryview(mmap.mmap(-1, fuse.REQUEST_BYTES_MAX, mmap.MAP_PRIVATE))
        self._waiting: dict[object, list[tuple[Step, Fail]]] = {}
        # The requests that wait for a lock, by their IDs.
        self._blocked: dict[int, tuple[Step, Fail]] = {}
        os.set_blocking(device, False)

    def serve(self, init: int) -> None:
        """Returns when the init has closed its socket. Raises EOFError if the executor or the mount has gone."""
        try:
            self._loop(init)
        finally:
            self._release_expiry()

    def _loop(self, init: int) -> None:
        poll = select.poll()
        for descriptor in (self._device, self._executor.socket, self._names.signal, init):
            poll.register(descriptor, select.POLLIN)
        while True:
            for descriptor, _ in poll.poll():
                if descriptor == init:
                    return
                if descriptor == self._device:
                    self._take_request()
                elif descriptor == self._names.signal:
                    self._names.end_expiry()
                    self._executor.send({'reply': self._beginning, 'value': {}})
                else:
                    for message in self._executor.receive():
                        self._take_message(message)

    def _release_expiry(self) -> None:
        """Fails each request that waits, until the thread has ended. It could wait for the lock of such a request, and
        would then keep the mount forever."""
        while self._names.is_expiring and not select.select([self._names.signal], [], [], 0)[0]:
            for _, fail in [one for key in list(self._waiting) for one in self._waiting.pop(key)]:
                fail(errno.EIO)
            select.select([self._names.signal, self._device], [], [])
            self._take_request()

    def _take_request(self) -> bool:
        """Returns False if the kernel has none."""
        try:
            size = os.readv(self._device, [self._buffer])
        except (BlockingIOError, FileNotFoundError):
            return False
        except OSError as fault:
            if fault.errno == errno.ENODEV:
                raise EOFError from fault
            raise
        opcode, unique, number, user = fuse.IN_HEADER.unpack_from(self._buffer)
        piece = self._buffer[fuse.IN_HEADER.size : size]
        # The bytes of a write go to the disk without a copy.
        body: Any = piece if opcode == fuse.WRITE else bytes(piece)
        if opcode == fuse.INTERRUPT:
            # Other requests continue, because programs do not expect EINTR from a file.
            blocked = self._blocked.pop(fuse.NUMBER_IN.unpack_from(body)[0], None)
            if blocked:
                blocked[1](errno.EINTR)
        elif opcode not in fuse.WITHOUT_REPLY:
            self._answer(unique, opcode, number, user, body)
        while self._operations.locks.take_release():
            for step, fail in [self._blocked.pop(one) for one in list(self._blocked)]:
                self._run(step, fail)
        return True

    def _answer(self, unique: int, opcode: int, number: int, user: int, body: bytes) -> None:
        """Most requests succeed or fail at once, so only the others pay for a step that can run again."""
        try:
            reply = self._operations.handle(opcode, number, user, body)
        except Failure as failure:
            return self._reply(unique, failure.code)
        except (Blocked, Pending, Fallback, OSError) as outcome:
            step, fail = partial(self._answer, unique, opcode, number, user, bytes(body)), partial(self._reply, unique)
            if isinstance(outcome, Blocked):
                self._blocked[unique] = (step, fail)
            else:
                self._settle(outcome, step, fail)
        else:
            self._reply(unique, 0, reply)

    def _reply(self, unique: int, code: int, body: bytes = b'') -> None:
        self._tell_kernel(fuse.OUT_HEADER.pack(fuse.OUT_HEADER.size + len(body), -code, unique), body)

    def _tell_kernel(self, *pieces: bytes) -> None:
        try:
            os.writev(self._device, pieces)
        except FileNotFoundError:
            # The kernel no longer knows the request or the node.
            pass

    def _take_message(self, message: JsonObject) -> None:
        if 'reply' in message:
            self._source.accept(message, self._resume)
        elif message['ask'] == 'ping':
            self._executor.send({'reply': message['id'], 'value': {}})
        elif message['ask'] == 'beginPart':
            clock.offset_ms = message.get('clockOffsetMs', 0)
            for folder in self._overlay.begin_part():
                self._tell_kernel(fuse.pack_expiry(folder))
            self._beginning = message['id']
            self._names.begin_expiry()
        else:
            self._end_part(message)

    def _end_part(self, request: JsonObject) -> None:
        # `close` returns before the daemon has read its request.
        for _ in range(QUEUED_MAX):
            if not self._take_request():
                break
        self._overlay.has_ended = True

        def fail(_: int) -> None:
            # Each failure here is a fallback, which the executor already knows.
            self._executor.send({'reply': request['id'], 'value': {}})

        def reply() -> None:
            for name in os.listdir(self._shared_memory):
                raise Fallback('leftover', '/dev/shm/' + name)
            self._executor.send({'reply': request['id'], 'value': self._operations.end_part(request)})

        self._run(reply, fail)

    def _run(self, step: Step, fail: Fail) -> None:
        """Runs a step that sends its own reply, or calls `fail` with an error number."""
        try:
            step()
        except Failure as failure:
            fail(failure.code)
        except (Pending, Fallback, OSError) as outcome:
            self._settle(outcome, step, fail)

    def _settle(self, outcome: Pending | Fallback | OSError, step: Step, fail: Fail) -> None:
        if isinstance(outcome, Pending):
            self._waiting.setdefault(outcome.key, []).append((step, fail))
        elif isinstance(outcome, Fallback):
            self._run(partial(self._fall_back, outcome, errno.EACCES, fail), fail)
        else:
            code = outcome.errno or errno.EIO
            self._run(partial(self._fall_back, Fallback('nodeDisk', detail=errno.errorcode[code]), code, fail), fail)

    def _fall_back(self, fallback: Fallback, code: int, fail: Fail) -> None:
        """The executor learns first, so the part cannot commit even if the program ignores the error."""
        self._source.report(fallback)
        fail(code)

    def _resume(self, key: object) -> None:
        for step, fail in self._waiting.pop(key, ()):
            self._run(step, fail)
