"""Runs jobs whose code is a command. The command runs once for many items, once for each item, or once for the whole
job."""

from __future__ import annotations

import json
import os
import signal
from contextlib import ExitStack
from functools import partial
from time import monotonic

from . import failures
from .batches import PIECE, TICK_MS, Batches, Hopeless, Whole
from .channel import U32, Channel
from .encode import check_result
from .failures import Limit
from .files import open_files
from .in_place import enter_folder
from .items import Items, NotAResult, Refused, result_of
from .mapping import FAILURES_MAX, FLUSH_BYTES, FLUSH_S, Full
from .once import NOT_EXECUTABLE
from .output_folder import link_files
from .piping import Run, how_it_ended
from .program import FOLDER, BadItem, Program, environment, explain_noexec, part_environment
from .stderr import FAILURE_LINES, choose_headline, create_logger, split_lines
from .temp_folders import TempFolders
from .time_slice import begin_slice

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable

    from das_sandbox.json_types import JsonObject

    from .state import State

# Errors that fail only the item for which the command runs.
ITEM_ERRORS = (BadItem, NotAResult, Limit, OSError)
SIGNALS = {-signal.SIGXCPU: 'cpu', -signal.SIGXFSZ: 'file', 128 + signal.SIGXFSZ: 'file'}


class Command:
    """The code of a job that is a command. It has the same methods as `script.Script`."""

    def __init__(self, head: JsonObject, state: State) -> None:
        self.spec = head['command']
        self.node = head['node']
        self.state = state
        self.program = Program(head)
        self._noexec_hint = explain_noexec(head.get('folder'))
        self.as_json = self.spec['results'] == 'json'
        self.files = open_files(head)
        self._env = environment(head)
        self.env = self._env
        self.is_in_place = 'workspace' in head
        self.temp_folders = TempFolders(not self.is_in_place and 'TMPDIR' not in (head.get('env') or {}))
        if self.program.path is not None:
            # A program may look for its files next to itself: "$(dirname "$0")/ref.txt".
            link_files(head.get('folder'), FOLDER)
        enter_folder(head)

    def begin(self, head: JsonObject) -> None:
        self.has_input = head.get('hasInput', False)
        cpu_ms = head['cpuMs']
        self.cpu_s = self.cpu_left = None if cpu_ms is None else cpu_ms / 1000
        self.env = {**self._env, **part_environment(head)}

    def start(
        self,
        source: Callable[[], bytes] | None,
        on_output: Callable[[bytes], None],
        item: bytes | None = None,
        number: int | None = None,
        path: str | None = None,
    ) -> Run:
        """Starts the command and returns the started `Run`. Raises BadItem, or Hopeless if the command cannot be
        started."""
        argv, variables = self.program.prepare(item or b'', number or 0, path)
        env = self.env if number is None else {**self.env, **variables}
        log = create_logger(number, item or b'')
        env = {**env, **self.temp_folders.take()}
        try:
            return Run(self.program, argv, env, self.state, source, on_output, log, self.cpu_left)
        except (OSError, ValueError) as fault:
            reason = fault.strerror if isinstance(fault, OSError) else fault
            shown = failures.short(str(argv[0]), 200)
            hints = [self._noexec_hint] if self._noexec_hint and isinstance(fault, PermissionError) else []
            raise Hopeless('%s cannot be started on %s: %s' % (shown, self.node, reason), *hints) from None

    def finish(self, run: Run) -> None:
        """Waits until a run has ended. Subtracts its CPU time from the remaining CPU time of the part, because all runs
        of a part share one limit. A run that is killed because of invalid output also counts."""
        try:
            run.finish(self.is_in_place)
        finally:
            self.temp_folders.release(run.env)
            if self.cpu_left is not None:
                self.cpu_left -= run.usage.ru_utime + run.usage.ru_stime

    @property
    def has_time_left(self) -> bool:
        return self.cpu_left is None or self.cpu_left > 0

    def failure_of(self, run: Run) -> JsonObject:
        """Returns the failure of a run, with a message for the user."""
        lines = split_lines(run.tail)
        words = choose_headline(lines)
        message = 'the command %s%s' % (how_it_ended(run.exit), ': ' + words if words else '')
        failure = failures.by_limit(self._limit_of(run), message)
        if failure is None:
            # The reason is unknown. For example, a process that the kernel killed for its memory use prints no message.
            # The executor then searches for the reason in the counters of the reaper.
            failure = {**failed(message), 'unexplained': True}
            if run.exit in failures.KILLED:
                failure['retry'] = 'memory'
            if run.exit == NOT_EXECUTABLE and self._noexec_hint:
                failure['hint'] = failures.scrub(self._noexec_hint)
        if len(lines) > 1:
            failure['traceback'] = failures.scrub('\n'.join(lines[-FAILURE_LINES:]))
        return failure

    def _limit_of(self, run: Run) -> str | None:
        used = run.usage.ru_utime + run.usage.ru_stime
        # A shell that outlives its program reports a signal as 128 plus its number.
        was_killed = run.exit in (-signal.SIGKILL, 128 + signal.SIGKILL)
        if self.cpu_s is not None and (run.exit == 128 + signal.SIGXCPU or (was_killed and used >= self.cpu_s)):
            return 'cpu'
        return SIGNALS.get(run.exit)

    def map(self, channel: Channel, head: JsonObject) -> JsonObject:
        """Runs a `map` part. Returns the content of the `X` frame, which reports the end of the part to the
        executor."""
        mapper = CommandMapper(channel, self, head)
        try:
            mapper.run()
        except Full:
            mapper.flush()
        except Hopeless as fault:
            return {'fatal': fault.failure()}
        return {}


class CommandMapper:
    """Runs a command for the items of one part. Like `mapping.Mapper`, it reports the items in order."""

    def __init__(self, channel: Channel, command: Command, head: JsonObject) -> None:
        self.channel, self.command, self.state = channel, command, command.state
        self.items = Items(channel, head, command.spec['items'] == 'json')
        self.to = head['to']
        self.at = self.sent = head['from']
        self.failed = 0
        self.failures_max = FAILURES_MAX
        self.lines: list[bytes] = []
        self.size = 0
        self.flushed_at = monotonic()
        self._slice_end = begin_slice(head, self.state)
        self._has_rate = bool(head.get('startsAhead'))

    def run(self) -> None:
        is_per_item = self.command.program.per_item or self.command.files is not None
        step = self._one_item if is_per_item else Batches(self).next
        while self.at < self.to:
            given = self.items.get(self.at)
            if isinstance(given, Refused):
                self.fail(given.failure)
            else:
                step(given)
        self.flush()

    def result(self, text: bytes) -> None:
        """Reports the text as the result of the next item. If the text is not a valid result, reports a failure."""
        try:
            line = result_of(text, self.command.as_json)
            check_result(len(line))
        except (NotAResult, Limit) as fault:
            return self.fail(failed(fault))
        self._add_line(line)

    def report_output(self, out: Whole) -> None:
        """Reports the output of a command that ran for one item. In place, a command that prints nothing has the result
        null, because `das` would print an empty line for an empty text, and a shell prints none."""
        if out.is_empty and self.command.is_in_place and not self.command.as_json:
            return self._add_line(b'null')
        self.result(out.text)

    def _add_line(self, line: bytes) -> None:
        self.lines.append(line)
        self.size += len(line)
        self._advance()
        if self.size >= FLUSH_BYTES:
            self.flush()

    def fail(self, failure: JsonObject) -> None:
        self.flush()
        given = self.items.get(self.at)
        if isinstance(given, Refused):
            given = given.text
        shown = failures.short(given[:1000].decode('utf-8', 'replace'), failures.ITEM_CHARS)
        report = {**failure, 'item': self.at, 'itemText': shown}
        if failure.get('code') == 'ITEM_LIMIT':
            report['message'] = 'item %d: %s' % (self.at, failure['message'])
        self.channel.send_json('F', report)
        self._advance()
        self.sent = self.at
        self.failed += 1
        if self.failed >= self.failures_max:
            raise Full

    def refuse(self, fault: Limit) -> None:
        self.fail(failed(fault))

    def flush(self) -> None:
        self.flushed_at = monotonic()
        if self.lines:
            self.channel.send('O', U32.pack(self.at - self.sent), b'\n'.join(self.lines), b'\n')
            self.lines, self.size, self.sent = [], 0, self.at

    @property
    def has_slice_ended(self) -> bool:
        return monotonic() >= self._slice_end

    def return_rest_without_time(self) -> None:
        """If the CPU time or the time slice of this part is used up, returns the remaining items to the leader, which
        creates new parts for them. Each new part has its own limits."""
        if (self.has_slice_ended or not self.command.has_time_left) and self.at < self.to:
            self.flush()
            raise Full

    def tick(self) -> None:
        if self.lines and monotonic() - self.flushed_at >= FLUSH_S:
            self.flush()

    def _advance(self) -> None:
        self.at += 1
        self.items.done(self.at)
        self.state.view[0] = self.at

    def _one_item(self, item: bytes) -> None:
        if self._has_rate:
            self.channel.wait_for_start()
        try:
            with ExitStack() as cleanup:
                run, out = self._start(self.at, item, cleanup)
                if self.lines:
                    run.tick, run.tick_ms = self.tick, TICK_MS
                self.command.finish(run)
        except ITEM_ERRORS as fault:
            self.fail(failed(fault))
        else:
            if run.exit != 0:
                self.fail(self.command.failure_of(run))
            else:
                self.report_output(out)
                self.tick()
        if self.command.files is not None and self.command.files.is_provided:
            # The executor removes an input file only after it has received the result.
            self.flush()
        self.return_rest_without_time()

    def _start(self, number: int, item: bytes, cleanup: ExitStack) -> tuple[Run, Whole]:
        """Starts the command for one item. Without a placeholder such as {}, the command reads the item or its file
        from standard input. Close `cleanup` when the command has ended."""
        files, path, source = self.command.files, None, None
        if files is not None:
            file = files.open(number, json.loads(item))
            files.keep_last(cleanup)
            path = file['path']
            item = os.fsencode(path if self.command.is_in_place else file['name'])
            if not self.command.program.has_placeholder:
                source = partial(cleanup.enter_context(open(path, 'rb', buffering=0)).read, PIECE)
        out = Whole(item)
        source = None if self.command.program.has_placeholder else source or out.source
        if self.state.output:
            self.state.output.enter(number, item if path is None else {'name': item.decode('utf-8', 'replace')})
        return self.command.start(source, out.on_output, item, number, path), out


def failed(reason: Exception | str) -> JsonObject:
    by_limit = failures.by_limit(reason.kind) if isinstance(reason, Limit) else None
    return by_limit or {'code': 'COMMAND_FAILED', 'message': failures.scrub(str(reason))}
