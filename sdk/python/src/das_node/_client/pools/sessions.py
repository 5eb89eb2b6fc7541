"""The sessions of a pool. The newest gets the calls, and older ones finish theirs."""

from __future__ import annotations

import sys
from collections.abc import Callable

from das_node._client.jobs.parent import find_parent
from das_node.errors import Refused

from .calls import Call, fail_all, mark_repeats
from .inbox import Inbox
from .launcher import Launcher
from .session import CLOSED_CODES, Session


class Sessions:
    """Opens and ends sessions. Only the thread of the pool may call `send` and `end_unneeded`."""

    def __init__(self, launcher: Launcher, on_change: Callable[[], None]) -> None:
        self.all: list[Session] = []
        # True if an owner has given up, and its calls may still be in a session.
        self.has_abandoned = False
        self._launcher = launcher
        self._on_change = on_change
        # The session that gets new calls, with the digest of its bundle, the rest of the moment of its calls, and its
        # parent. The parent changes if this process is a worker that several jobs share.
        self._current: Session | None = None
        self._identity: tuple[object, ...] = ()

    @property
    def is_steady(self) -> bool:
        """Whether there is just one session, and it accepts calls."""
        return self._current is not None and self._current.is_usable and len(self.all) == 1

    def count_room(self) -> int:
        """Returns how many calls may be sent now. The cluster applies `max_workers` to each job, but it holds for all."""
        limit = self._launcher.max_workers
        if limit and any(session.calls for session in self.all if session is not self._current):
            return max(limit - sum(len(session.calls) for session in self.all), 0)
        return sys.maxsize

    def send(self, calls: list[Call], put_back: Callable[[list[Call]], None]) -> None:
        """Sends the calls that have room, if necessary to a new session. If this raises, `calls` has those that must fail."""
        moment = calls[0].moment
        # The code of the calls can import modules that the caller has not loaded.
        needed = self._launcher.mode.get_bundle({code for call in calls if call.item for code in call.item.code})
        moment = moment._replace(bundle=moment.bundle.extend(needed))
        identity = (moment.bundle.digest, moment.process_context, moment.preparation, find_parent())
        self._remove_abandoned()
        if self._current and (self._identity != identity or not self._current.is_usable):
            self._current = None
        room = self.count_room()
        put_back(calls[room:])
        del calls[room:]
        if not calls:
            return
        session, is_new, breaks = self._current, self._current is None, self._launcher.connection.breaks
        if session is None:
            launcher = self._launcher
            inbox = Inbox(launcher.objects)
            job = launcher.open_job(moment, inbox.params)
            session = Session(launcher, inbox, job, self._on_change, put_back)
            self.all.append(session)
            self._current, self._identity = session, identity
            self._on_change()
        calls[:] = [call for call in calls if not call.owner.is_abandoned]
        try:
            if calls:
                session.send(calls)
        except BaseException as error:
            self._current = None
            calls[:] = session.take_unconfirmed()
            session.has_orphans |= not isinstance(error, Refused)
            # Only a break explains why a new session is closed already. Otherwise, the next one would be closed too.
            had_break = breaks != self._launcher.connection.breaks
            if (is_new and not had_break) or not isinstance(error, Refused) or error.code not in CLOSED_CODES:
                raise
            if calls:
                # The break can have taken the reply to a request that the job had accepted.
                self.send(mark_repeats(calls) if had_break else calls, put_back)

    def end_unneeded(self, expects_calls: Callable[[], bool], put_back: Callable[[list[Call]], None]) -> bool:
        """Ends the sessions that are lost, and those that have no wanted calls and will get no more. Returns if it did."""
        self._remove_abandoned()
        before = list(self.all)
        for session in before:
            if session.end and session.is_expired:
                put_back(mark_repeats(session.take()))
            elif session.end:
                fail_all(session.take(), session.end)
            if session.calls and not self._launcher.batch_size:
                continue
            if session is self._current and session.is_usable and expects_calls():
                continue
            if session.calls:
                session.seal()
            else:
                session.close()
                session.join()
                self.all.remove(session)
        return len(self.all) < len(before)

    def _remove_abandoned(self) -> None:
        if self.has_abandoned:
            self.has_abandoned = False
            for session in self.all:
                if session.take(lambda number, call: call.owner.is_abandoned):
                    session.has_orphans = True
