"""Locks for scripts: `das.lock(name)`. The executor requests the lock from the store, and this process waits for the
reply."""

from __future__ import annotations

import re
import threading

from .channel import Closed

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any, Protocol

    from das_sandbox.json_types import JsonObject

    class Requester(Protocol):
        """The channel of the worker, or an item in a place."""

        @property
        def ours(self) -> bool: ...

        def tell(self, question: JsonObject) -> int: ...

        def ask(self, question: JsonObject) -> JsonObject: ...


NAME = re.compile(r'[A-Za-z0-9][A-Za-z0-9._:-]{0,127}\Z')
TTL_S = (0.1, 3600)
WAIT_S = (0, 3600)
HELD_MAX = 64


class LockError(Exception):
    """The lock cannot be acquired."""


class LockTimeout(LockError):
    """The lock was not acquired in time. The message names the current holder, or the service that did not reply."""


class LockLost(LockError):
    """The lock is no longer held, because its TTL has expired."""


for public in (LockError, LockTimeout, LockLost):
    public.__module__ = 'das'


class Locks:
    """The locks of the running part. `run` increases with every part. So a lock object of an earlier part cannot
    release a lock of a later part."""

    def __init__(self, channel: Requester) -> None:
        self.channel = channel
        self.run = 0
        self.running = False
        # True while the part runs several items at once.
        self.is_shared = False
        self.held: dict[str, Lock] = {}
        # Called before each request for a lock of the running part.
        self.on_request: Callable[[], None] = lambda: None

    def find(self) -> Locks:
        """Returns the locks of the running code. `Places` replaces this method, because each of its items has its own."""
        return self

    def begin(self, is_shared: bool) -> None:
        self.is_shared = is_shared
        self.run += 1
        self.running = True
        self.held.clear()

    def end(self) -> None:
        """Forgets the locks at the end of a part. The part possibly still holds some of them. The store releases these
        when it commits the part's output."""
        self.running = False
        self.on_request = lambda: None
        self.held.clear()

    def teach(self, das: Any) -> None:
        """Adds the lock functions to the module that scripts import."""
        das.LockError, das.LockTimeout, das.LockLost = LockError, LockTimeout, LockLost
        das.lock = lambda name, ttl=30, wait=60: Lock(self.find(), name, ttl, wait)

    def check(self, function: str = 'das.lock', error: type[Exception] = LockError) -> None:
        """Raises `error` if the script cannot send requests to the executor now."""
        if not self.channel.ours:
            raise error('%s works only in the process of the script, not in one that it forked' % function)
        if threading.get_ident() != threading.main_thread().ident:
            raise error('%s works only in the main thread of the script' % function)
        if not self.running:
            raise error(
                '%s works only while a function of the script runs, not while the script is imported' % function
            )


class Lock:
    """One lock, for a `with` block. `fence` is its fencing token. Every later holder gets a higher token, even if an
    earlier holder crashed."""

    def __init__(self, locks: Locks, name: object, ttl: object, wait: object) -> None:
        if not isinstance(name, str) or not NAME.match(name):
            raise ValueError(
                'das.lock: a name must have 1 to 128 letters, digits, ".", "_", ":" or "-" and start with a letter or digit; received %.200r'
                % (name,)
            )
        self.name = name
        self.fence = None
        self._ttl = milliseconds('ttl', ttl, TTL_S)
        self._wait = milliseconds('wait', wait, WAIT_S)
        self._locks = locks
        self._run = None

    def __enter__(self) -> Lock:
        locks = self._locks
        if locks.is_shared:
            raise LockError('a lock belongs to the whole worker, so das.lock in map needs --items-per-slot 1')
        locks.check()
        if self.name in locks.held:
            raise LockError('this worker already holds the lock %s' % self.name)
        if len(locks.held) >= HELD_MAX:
            raise LockError('a worker can hold at most %d locks at a time' % HELD_MAX)
        locks.on_request()
        question = {'op': 'acquire', 'name': self.name, 'ttlMs': self._ttl, 'waitMs': self._wait}
        try:
            answer = locks.channel.ask(question)
        except Closed:
            raise
        except BaseException:
            # A signal handler of the script has stopped the wait. The store can still grant the lock later. In that
            # case, this request releases the lock.
            locks.channel.tell({'op': 'release', 'name': self.name})
            raise
        self.fence = fence_of(answer)
        self._run = locks.run
        locks.held[self.name] = self
        return self

    def renew(self, ttl: float | None = None) -> None:
        """Sets a new TTL in seconds, which starts now. The default is the TTL with which the lock was acquired. Raises
        das.LockLost if the lock has already expired."""
        ttl_ms = self._ttl if ttl is None else milliseconds('ttl', ttl, TTL_S)
        self._locks.check()
        if self._run != self._locks.run or self._locks.held.get(self.name) is not self:
            raise LockLost('the lock %s is not held' % self.name)
        question = {'op': 'renew', 'name': self.name, 'fence': self.fence, 'ttlMs': ttl_ms}
        fence_of(self._locks.channel.ask(question))

    def __exit__(self, *_: object) -> None:
        locks = self._locks
        if not locks.channel.ours or locks.run != self._run or locks.held.get(self.name) is not self:
            return
        del locks.held[self.name]
        locks.channel.tell({'op': 'release', 'name': self.name, 'fence': self.fence})


def fence_of(answer: JsonObject) -> int:
    if 'fence' in answer:
        return answer['fence']
    kinds = {'timeout': LockTimeout, 'lost': LockLost}
    raise kinds.get(answer.get('refusal', ''), LockError)(answer.get('reason', 'the lock cannot be acquired'))


def milliseconds(what: str, seconds: object, bounds: tuple[float, float]) -> int:
    low, high = bounds
    if isinstance(seconds, bool) or not isinstance(seconds, (int, float)) or not low <= seconds <= high:
        raise ValueError(
            'das.lock: %s must be a number of seconds from %s to %s, not %.100r' % (what, low, high, seconds)
        )
    return round(seconds * 1000)
