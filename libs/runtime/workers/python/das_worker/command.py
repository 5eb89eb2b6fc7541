"""Runs jobs whose code is a command. The command runs once for many items, once for each item, or once for the whole
job."""

from __future__ import annotations

import contextlib
import os
import signal
from itertools import count

from das_sandbox.limits import adopt_orphans

from . import failures
from .failures import Limit
from .files import open_files
from .journal import Journal
from .missing_programs import create_mark_folder
from .output_folder import LeftFiles, link_files
from .own_environment import confine_writes, enter_folder
from .piping import Run, how_it_ended
from .program import FOLDER, Program, environment, explain_noexec, part_environment
from .stderr import FAILURE_LINES, choose_headline, split_lines, write_all
from .temp_folders import TempFolders

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable

    from das_sandbox.json_types import JsonObject

    from .heads import CommandHead, PartHead
    from .state import State

NOT_EXECUTABLE, NOT_FOUND = 126, 127
# Replaces the exit code 0 of a run whose file would be lost.
LEFT_FILE = 1
INSTALL_HINT = 'install it there, or put it on the PATH with DAS_SSH_SETUP'
# The kernel converts the limit of CPU time to nanoseconds, in 64 bits.
CPU_S_MAX = 2**31
SIGNALS = {-signal.SIGXCPU: 'cpu', -signal.SIGXFSZ: 'file', 128 + signal.SIGXFSZ: 'file'}


class Hopeless(Exception):
    """The part cannot succeed on any node."""

    def failure(self) -> JsonObject:
        message, *hint = map(failures.scrub, self.args)
        return {'code': 'COMMAND_INVALID', 'message': message, **({'hint': hint[0]} if hint else {})}


class Command:
    """The code of a job that is a command."""

    def __init__(self, head: CommandHead, state: State) -> None:
        self.spec = head['command']
        self.node = head['node']
        self.state = state
        self.program = Program(head)
        self._noexec_hint = explain_noexec(head.get('folder'))
        self.as_json = self.spec['results'] == 'json'
        self.output_bytes_max = (head.get('limits') or {}).get('commandOutputBytes') or float('inf')
        self.files = open_files(head)
        self._env = environment(head)
        self.env = self._env
        self.is_sandboxed = 'ownEnvironment' not in head
        # The job slots of the running items.
        self._slots: set[int] = set()
        self.bundle: str | None = head.get('folder') if self.is_sandboxed else None
        self._orphans = Orphans(head)
        self.temp_folders = TempFolders(self.is_sandboxed and 'TMPDIR' not in (head.get('env') or {}))
        if self.program.path is not None:
            # A program may look for its files next to itself: "$(dirname "$0")/ref.txt".
            link_files(head.get('folder'), FOLDER)
        if self.program.may_be_missing:
            own_folders = [create_mark_folder(), *([self.files.create_own_folder()] if self.files else [])]
            confine_writes(head, own_folders)
        enter_folder(head)
        # Unlike that of a script, this working directory cannot be read-only, because it gets copies of the inputs.
        self._files_hint = head.get('filesHint', '')
        self._left_files = LeftFiles() if self._files_hint else None

    def begin(self, head: PartHead) -> None:
        self.has_input = head['kind'] == 'main' and head['hasInput']
        self._first_slot = head.get('jobSlot', 1) if head['kind'] == 'map' else 1
        cpu_ms = self.state.cpu_ms
        self.cpu_s = None if cpu_ms is None else cpu_ms / 1000
        self.env = {**self._env, **part_environment(head)}
        self.state.journal = Journal(head['journal']) if head['kind'] == 'map' and 'journal' in head else None

    def end_map(self) -> None:
        """No item may be running."""
        self._orphans.wait()
        if self.state.journal:
            self.state.journal.close()

    def start(
        self,
        source: Callable[[], bytes] | None,
        on_output: Callable[[bytes], None],
        log: Callable[[bytes], None] = write_all,
        item: bytes | None = None,
        number: int | None = None,
        path: str | None = None,
        items: int = 1,
    ) -> Run:
        """Starts the command and returns the started `Run`. `items`: the number of items that it can receive. Raises
        BadItem, or Hopeless if the command cannot be started."""
        slot = next(free for free in count(self._first_slot) if free not in self._slots)
        argv, variables = self.program.prepare(item or b'', number or 0, path, slot)
        env = self.env if number is None else {**self.env, **variables, 'PARALLEL_SEQ': str(number + 1)}
        env = {**env, **self.temp_folders.take(), 'PARALLEL_JOBSLOT': str(slot)}
        cpu_s = self.cpu_s and min(self.cpu_s * items, CPU_S_MAX)
        try:
            run = Run(self.program, argv, env, self.state, source, on_output, log, cpu_s)
        except (OSError, ValueError) as fault:
            reason = fault.strerror if isinstance(fault, OSError) else fault
            shown = failures.short(str(argv[0]), 200)
            hints = [self._noexec_hint] if self._noexec_hint and isinstance(fault, PermissionError) else []
            raise Hopeless('%s cannot be started on %s: %s' % (shown, self.node, reason), *hints) from None
        self._slots.add(slot)
        return run

    def finish(self, run: Run) -> None:
        """Waits until a run has ended, and deletes its temporary files."""
        try:
            run.finish(not self.is_sandboxed)
        finally:
            if run.find_missing_program():
                run.exit = NOT_FOUND
            self.temp_folders.release(run.env)
            self._slots.discard(int(run.env['PARALLEL_JOBSLOT']))
        # While another run is active, a new file can be one that it still needs.
        left = self._left_files.remove() if self._left_files and not self._slots else None
        if left is not None and run.exit == 0:
            run.exit, run.left_file = LEFT_FILE, left

    def failure_of(self, run: Run, output: bytes = b'') -> JsonObject:
        """Returns the failure of a run, with a message for the user. `output`: the end of its standard output."""
        if name := run.find_missing_program():
            reason = '%s lacks %s' % (self.node, failures.short(name, 200))
            return {**failed(reason), 'code': 'COMMAND_NOT_RUN', 'hint': INSTALL_HINT}
        if run.left_file is not None:
            reason = 'the command has left the file %r' % failures.short(run.left_file, 200)
            return {**failed(reason), 'hint': self._files_hint}
        errors = split_lines(run.tail)
        lines = errors or ([] if b'\0' in output else split_lines(output))
        words = choose_headline(errors)
        message = 'the command %s%s' % (how_it_ended(run.exit), ' after printing: ' + words if words else '')
        failure = failures.by_limit(self._limit_of(run), message)
        if failure is None:
            # The reason is unknown. For example, a process that the kernel killed for its memory use prints no message.
            # The executor then searches for the reason in the counters of the reaper.
            failure = {**failed(message), 'unexplained': True}
            if run.exit in (NOT_EXECUTABLE, NOT_FOUND):
                failure['code'] = 'COMMAND_NOT_RUN'
            if run.exit in failures.KILLED:
                failure['retry'] = 'memory'
            if run.exit == NOT_EXECUTABLE and self._noexec_hint:
                failure['hint'] = failures.scrub(self._noexec_hint)
        if len(lines) > (1 if words else 0):
            failure['traceback'] = failures.scrub('\n'.join(lines[-FAILURE_LINES:]))
        return failure

    def _limit_of(self, run: Run) -> str | None:
        used = run.usage.ru_utime + run.usage.ru_stime
        # A shell that outlives its program reports a signal as 128 plus its number.
        was_killed = run.exit in (-signal.SIGKILL, 128 + signal.SIGKILL)
        if self.cpu_s is not None and (run.exit == 128 + signal.SIGXCPU or (was_killed and used >= self.cpu_s)):
            return 'cpu'
        return SIGNALS.get(run.exit)


def failed(reason: Exception | str) -> JsonObject:
    by_limit = failures.by_limit(reason.kind) if isinstance(reason, Limit) else None
    return by_limit or {'code': 'COMMAND_FAILED', 'message': failures.scrub(str(reason))}


class Orphans:
    """The processes that the items of a command leave running on a remote worker. The files of a part return when the part
    ends, so it waits for these processes."""

    def __init__(self, head: CommandHead) -> None:
        self._are_awaited = bool(head.get('ownEnvironment', {}).get('isRemote'))
        if self._are_awaited:
            adopt_orphans()

    def wait(self) -> None:
        """Returns when all descendants of this process have ended. No item may be running."""
        with contextlib.suppress(ChildProcessError):
            while self._are_awaited:
                os.wait()
