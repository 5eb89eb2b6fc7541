"""Runs a command once. Transfers its input, output and errors at the same time. Otherwise, this process and the command
could wait for each other forever."""

from __future__ import annotations

import contextlib
import os
import select
import signal
from time import monotonic

from .missing_programs import MissingPrograms

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from resource import struct_rusage

    from das_sandbox.json_types import JsonObject

    from .program import Program
    from .state import State

PIECE = 64 * 1024
# The size of a pipe, and of one read, for a command that writes faster than this process reads.
LARGE_PIECE = 1024 * 1024
# The end of a stream is kept for a failure. It is long enough for an exception of Java with its stack.
TAIL_BYTES = 32 * 1024
NO_PIDFD_MS = 20
# Python names this constant only since 3.10.
F_SETPIPE_SZ = 1031
READ = select.POLLIN | select.POLLHUP | select.POLLERR
WRITE = select.POLLOUT | select.POLLERR


class Run:
    """One run of a command. `source()` returns the next bytes of input, or b'' at the end. `on_output(bytes)` receives
    output; if it raises an exception, the command is killed. `tick()` is called at least every `tick_ms`
    milliseconds, if both are set. `cpu_s`: limit of CPU time (seconds)."""

    # `finish` sets these attributes.
    exit: int
    usage: struct_rusage

    def __init__(
        self,
        program: Program,
        argv: list[str],
        env: dict[str, str],
        state: State,
        source: Callable[[], bytes] | None,
        on_output: Callable[[bytes], None],
        log: Callable[[bytes], None],
        cpu_s: float | None = None,
    ) -> None:
        self.source, self.on_output, self.log = source, on_output, log
        self.state, self.env = state, env
        self.began = monotonic()
        self.tail = b''
        # The file because of which the run counts as failed.
        self.left_file: str | None = None
        self.tick: Callable[[], None] | None = None
        self.tick_ms: int | None = None
        self._enlarged: set[int] = set()
        self._pidfd = None
        self._is_reaped = self._is_finished = False
        self._missing = MissingPrograms(env) if program.may_be_missing else None
        theirs = self._open(source is not None)
        try:
            self.pid = program.start(argv, theirs, env, cpu_s)
        except BaseException:
            self._close()
            raise
        finally:
            for handle in theirs:
                os.close(handle)
        if hasattr(os, 'pidfd_open'):
            self._pidfd = os.pidfd_open(self.pid)

    def _open(self, has_input: bool) -> tuple[int, int, int]:
        if has_input:
            stdin, self._in = os.pipe()
            os.set_blocking(self._in, False)
        else:
            stdin, self._in = os.open('/dev/null', os.O_RDONLY), None
        self._out, stdout = os.pipe()
        self._err, stderr = os.pipe()
        for handle in (self._out, self._err):
            os.set_blocking(handle, False)
        return stdin, stdout, stderr

    def finish(self, is_patient: bool = False) -> None:
        """Waits until the command has ended. Sets `exit` to its exit code, or to the negative number of the signal that
        killed it. Sets `usage` to the resources that it used. If `on_output` raises an exception, kills the command
        and raises the exception again.
        `is_patient`: like `$(…)` in a shell, also waits for background processes that keep the output open, and kills
        none. Otherwise `tee >(gzip > out.gz)` would leave an incomplete file."""
        self.state.commands.add(self.pid)
        try:
            self._exchange(is_patient)
            self._is_finished = True
        finally:
            self.state.commands.discard(self.pid)
            if not self._is_finished:
                # The ID of the group is not assigned again while one of its processes holds the output open.
                self._kill()
                if not self._is_reaped:
                    self._reap()
            self._close()

    def _exchange(self, is_patient: bool) -> None:
        left = memoryview(b'')
        outputs = {self._out: self.on_output, self._err: self._errors}
        poll = select.poll()
        for handle in (self._out, self._err, self._pidfd):
            if handle is not None:
                poll.register(handle, READ)
        if self._in is not None:
            poll.register(self._in, WRITE)
        wait = self.tick_ms if self._pidfd is not None else NO_PIDFD_MS
        has_ended = False
        while not has_ended or (is_patient and outputs):
            ready = dict(poll.poll(wait))
            if self.tick is not None:
                self.tick()
            if self._in in ready:
                left = self._give(self._in, left, poll)
            for handle in outputs.keys() & ready:
                if not self._take(handle, outputs[handle]):
                    poll.unregister(handle)
                    del outputs[handle]
            if not has_ended and (self._pidfd is None or self._pidfd in ready) and self._has_ended():
                has_ended = True
                if self._pidfd is not None:
                    poll.unregister(self._pidfd)
                if is_patient:
                    # A background process may wait until the shell is gone, and a zombie still exists.
                    self._reap()
        self._end(is_patient, outputs)

    def _end(self, is_patient: bool, outputs: dict[int, Callable[[bytes], None]]) -> None:
        if not is_patient:
            # Kills the process group before the command is reaped. As soon as it is reaped, the kernel can assign the
            # ID of the group to other processes.
            self._kill()
            self._reap()
        # All output of the command is in the pipes by now. Read only this output. Do not wait until the pipes are
        # closed, because background processes could keep them open forever.
        for handle, on_output in outputs.items():
            while self._take(handle, on_output, until_empty=True):
                pass

    def _give(self, handle: int, left: memoryview, poll: select.poll) -> memoryview:
        if not left and self.source is not None:
            left = memoryview(self.source())
        if left:
            try:
                left = left[os.write(handle, left[:PIECE]) :]
                self.state.advance()
                return left
            except BlockingIOError:
                return left
            except BrokenPipeError:
                # The command has closed its input. This is not an error: its output and its exit code decide whether it
                # succeeded.
                pass
        poll.unregister(handle)
        os.close(handle)
        self._in = None
        return memoryview(b'')

    def _take(self, handle: int, on_output: Callable[[bytes], None], until_empty: bool = False) -> bool:
        """Reads a piece of output. Returns whether more data can follow."""
        try:
            piece = os.read(handle, LARGE_PIECE if handle in self._enlarged else PIECE)
        except BlockingIOError:
            return not until_empty
        if len(piece) == PIECE and handle not in self._enlarged:
            self._enlarged.add(handle)
            enlarge_pipe(handle)
        if piece:
            on_output(piece)
        return bool(piece)

    def _errors(self, piece: bytes) -> None:
        self.tail = (self.tail + piece)[-TAIL_BYTES:]
        if self._missing:
            self._missing.hear(piece)
        self.log(piece)

    def find_missing_program(self) -> str | None:
        return self._missing and self._missing.find_name()

    def _has_ended(self) -> bool:
        return os.waitid(os.P_PID, self.pid, os.WEXITED | os.WNOHANG | os.WNOWAIT) is not None

    def _reap(self) -> None:
        _, status, self.usage = os.wait4(self.pid, 0)
        self.exit = os.waitstatus_to_exitcode(status)
        self._is_reaped = True

    def _kill(self) -> None:
        """Kills the process group of the command, which includes its background processes."""
        try:
            os.killpg(self.pid, signal.SIGKILL)
        except (ProcessLookupError, PermissionError):
            pass

    def _close(self) -> None:
        for handle in (self._in, self._out, self._err, self._pidfd):
            if handle is not None:
                os.close(handle)


def enlarge_pipe(handle: int) -> None:
    """Fewer and larger reads save CPU time. The kernel refuses this if the user has many large pipes."""
    import fcntl

    with contextlib.suppress(OSError):
        fcntl.fcntl(handle, F_SETPIPE_SZ, LARGE_PIECE)


def describe_ending(exit_code: int) -> JsonObject:
    """`exit_code` is negative for a signal."""
    return {'exitCode': exit_code} if exit_code >= 0 else {'signal': name_signal(-exit_code)}


def how_it_ended(exit_code: int) -> str:
    return 'ended with exit code %d' % exit_code if exit_code >= 0 else 'was killed by %s' % name_signal(-exit_code)


def name_signal(number: int) -> str:
    try:
        return signal.Signals(number).name
    except ValueError:
        return 'SIG%d' % number
