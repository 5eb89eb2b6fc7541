"""Runs a command for the items of a part, and reports their results in order."""

from __future__ import annotations

import json
import os
from bisect import bisect_right
from contextlib import ExitStack
from functools import partial
from time import monotonic

from .channel import Channel, Closed
from .command import Command, Hopeless, failed
from .encode import check_result
from .failures import Limit
from .input_copies import InputCopies
from .item_values import BadItem
from .items import Items, NotAResult, Refused, result_of
from .outcomes import Outcome, to_failure, to_result, to_success
from .output_forwarder import OutputForwarder
from .piping import Run
from .reporting import FLUSH_BYTES, FLUSH_S, Full, Reporter
from .shutdown import is_terminated, wait_for_shutdown

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable

    from das_sandbox.json_types import JsonObject

    from .heads import MapHead

PIECE = 64 * 1024
TICK_MS = int(FLUSH_S * 1000)
# Errors that fail only the item for which the command runs.
ITEM_ERRORS = (BadItem, NotAResult, Limit, OSError)
SKIPPED = to_success({'skipped': True})


class CommandMapper(Reporter):
    """Runs a command for the items of one part."""

    def __init__(self, channel: Channel, command: Command, head: MapHead) -> None:
        super().__init__(channel, command.state, head)
        self.command, self.state = command, command.state
        self.items = Items(channel, head, command.spec['items'] == 'json')
        self.lines: list[bytes] = []
        self.flushed_at = monotonic()
        self._has_rate = bool(head.get('startsAhead'))
        self._skipped = [bound for bounds in command.spec.get('skip', ()) for bound in bounds]

    def run(self, step: Callable[[bytes], None]) -> None:
        """`step` receives the next item, and reports at least that item or prepares another try."""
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

    def is_skipped(self, number: int) -> bool:
        return bisect_right(self._skipped, number) % 2 == 1

    def _add_line(self, line: bytes) -> None:
        self.lines.append(line)
        self.size += len(line)
        self._advance()
        if self.size >= FLUSH_BYTES:
            self.flush()

    def fail(self, failure: JsonObject) -> None:
        self.report(self.describe(self.at, failure))

    def describe(self, number: int, failure: JsonObject) -> Outcome:
        given = self.items.get(number)
        return to_failure(number, failure, given.text if isinstance(given, Refused) else given)

    def refuse(self, fault: Limit) -> None:
        self.fail(failed(fault))

    def flush(self) -> None:
        self.flushed_at = monotonic()
        if self.lines:
            self._send_results(self.at - self.sent, b'\n'.join(self.lines))
            self.lines, self.size, self.sent = [], 0, self.at

    @property
    def has_slice_ended(self) -> bool:
        return monotonic() >= self.slice_end or self.state.is_part_ending or self.state.is_lease_over

    def return_rest_after_slice(self) -> None:
        """After the time slice of this part, returns the remaining items to the leader."""
        if self.has_slice_ended and self.at < self.to:
            self.flush()
            raise Full

    def exit_if_cancelled(self) -> None:
        """Raises Closed after SIGTERM. A program that gets this signal can exit with any code, and leave half a file."""
        if self.state.cancelled:
            self.flush()
            raise Closed

    def tick(self) -> None:
        if self.lines and monotonic() - self.flushed_at >= FLUSH_S:
            self.flush()

    def _advance(self) -> None:
        super()._advance()
        self.items.done(self.at)
        self.state.view[0] = self.at

    def run_one_item(self, item: bytes) -> None:
        if self.is_skipped(self.at):
            return self.report(SKIPPED)
        if self._has_rate:
            self.channel.wait_for_start()
        finish = self.start_item(self.at, item)
        if finish is None:
            raise Full
        self.report(finish())
        self.return_rest_after_slice()

    def start_item(self, number: int, item: bytes) -> Callable[[], Outcome] | None:
        """Starts the command for an item. Returns a function that waits for its end, which any thread may call. Returns
        None if the journal does not let the item start. Both raise Closed after SIGTERM."""
        self.exit_if_cancelled()
        journal = self.state.journal
        if journal and not journal.start(number, item):
            return None
        out, cleanup = OutputForwarder(self.channel, self.command, number), ExitStack()
        try:
            if journal and (earlier := journal.find_result(number)):
                return partial(self._finish, number, item, out, partial(out.replay, earlier))
            run = self._start(number, item, out, cleanup)
        except (*ITEM_ERRORS, Hopeless) as fault:
            cleanup.close()
            if journal:
                journal.withdraw(number)
            if isinstance(fault, Hopeless):
                raise
            return partial(to_failure, number, failed(fault), item)
        return partial(self._finish, number, item, out, partial(self._wait, run, out, cleanup))

    def _wait(self, run: Run, out: OutputForwarder, cleanup: ExitStack) -> JsonObject:
        with cleanup:
            self.command.finish(run)
        ending = out.describe(run)
        wait_for_shutdown(self.state, run)
        if run.exit == 0:
            return {'ending': ending}
        return {'failure': {**self.command.failure_of(run, out.tail), 'ending': ending}}

    def _finish(self, number: int, item: bytes, out: OutputForwarder, wait: Callable[[], JsonObject]) -> Outcome:
        try:
            result = wait()
            outcome = self._to_outcome(number, item, result, out)
        except ITEM_ERRORS as fault:
            result = {'failure': failed(fault)}
            outcome = self._to_outcome(number, item, result, out)
        output, journal = out.take_held(), self.state.journal
        # A command that a stop or the kernel has killed has not ended, but is interrupted.
        if self.state.cancelled:
            raise Closed
        failure = result.get('failure', {})
        was_killed = 'retry' in failure or is_terminated(failure.get('ending', {}))
        if journal and output is not None and not was_killed:
            journal.end(number, {**result, **output}, outcome.failures > 0)
        return outcome

    def _to_outcome(self, number: int, item: bytes, result: JsonObject, out: OutputForwarder) -> Outcome:
        """Raises NotAResult or Limit."""
        if 'failure' in result:
            return to_failure(number, result['failure'], item)
        if not self.command.as_json:
            return to_success(result['ending'])
        line = result_of(b''.join(out.pieces), True)
        check_result(len(line))
        return to_result(line)

    def _start(self, number: int, item: bytes, out: OutputForwarder, cleanup: ExitStack) -> Run:
        """Starts the command for one item. Without a placeholder such as {}, the command reads the item or its file
        from standard input. Close `cleanup` when the command has ended."""
        files, path, source = self.command.files, None, None
        if files is not None:
            given = json.loads(item)
            file = files.open(number, given)
            files.keep_last(cleanup)
            path = file['path']
            item = os.fsencode(given.get('path', file['name']))
            if not self.command.program.has_placeholder:
                source = partial(cleanup.enter_context(open(path, 'rb', buffering=0)).read, PIECE)
        source = None if self.command.program.has_placeholder else source or partial(next, iter([item + b'\n']), b'')
        if self.state.output:
            self.state.output.enter(number, item if path is None else {'name': item.decode('utf-8', 'replace')})
        if self.command.bundle and path is None:
            self._copy_inputs(self.command.bundle, item, cleanup)
        return self.command.start(source, out.on_output, out.on_error, item, number, path)

    def _copy_inputs(self, bundle: str, item: bytes, cleanup: ExitStack) -> None:
        copies = InputCopies(bundle, self.state.output is not None)
        cleanup.callback(copies.close)
        try:
            copies.add(self.command.program.list_texts(item))
        except OSError as fault:
            raise BadItem('the files that the item names cannot be copied: %s' % fault) from None
