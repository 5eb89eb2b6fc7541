"""Runs a command for the items of a part, and reports their results in order."""

from __future__ import annotations

import json
import os
from contextlib import ExitStack
from functools import partial
from time import monotonic

from . import failures
from .channel import U32, Channel
from .command import Command, failed
from .encode import check_result
from .failures import Limit
from .items import Items, NotAResult, Refused, result_of
from .mapping import FAILURES_MAX, FLUSH_BYTES, FLUSH_S, Full
from .piping import Run
from .program import BadItem
from .state import FINISH
from .time_slice import begin_slice

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable

    from das_sandbox.json_types import JsonObject

PIECE = 64 * 1024
TICK_MS = int(FLUSH_S * 1000)
# Errors that fail only the item for which the command runs.
ITEM_ERRORS = (BadItem, NotAResult, Limit, OSError)


class Whole:
    """Sends one item to the command. The complete output is the result of the item."""

    def __init__(self, item: bytes) -> None:
        self._left = [item + b'\n']
        self._received, self._size = [], 0

    def source(self) -> bytes:
        return self._left.pop() if self._left else b''

    def on_output(self, piece: bytes) -> None:
        self._received.append(piece)
        self._size += len(piece)
        check_result(self._size)

    @property
    def is_empty(self) -> bool:
        return self._size == 0

    @property
    def text(self) -> bytes:
        text = b''.join(self._received)
        return text[:-1] if text.endswith(b'\n') else text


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
        return monotonic() >= self._slice_end or self.state.view[3] >= FINISH

    def return_rest_after_slice(self) -> None:
        """After the time slice of this part, returns the remaining items to the leader."""
        if self.has_slice_ended and self.at < self.to:
            self.flush()
            raise Full

    def tick(self) -> None:
        if self.lines and monotonic() - self.flushed_at >= FLUSH_S:
            self.flush()

    def _advance(self) -> None:
        self.at += 1
        self.items.done(self.at)
        self.state.view[0] = self.at

    def run_one_item(self, item: bytes) -> None:
        if self._has_rate:
            self.flush()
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
        self.return_rest_after_slice()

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
