"""Sends items as lines to a command. One process handles many items. If the process fails and its items have no effects,
the first item without a result runs alone in the next process. This shows whether that item caused the failure."""

from __future__ import annotations

from collections import deque

from .command import Hopeless
from .command_mapper import PIECE, TICK_MS, CommandMapper
from .encode import check_result
from .failures import Limit
from .items import Refused
from .reporting import Full
from .shutdown import wait_for_shutdown

TYPE_CHECKING = False
if TYPE_CHECKING:
    from das_sandbox.json_types import JsonObject

    from .channel import Channel
    from .command import Command
    from .heads import MapHead

# Maximum input of one process (bytes). Some commands read all of their input before they write.
BATCH_BYTES = 8 * 1024 * 1024
# Maximum size of the lines that a process may write before it has read their items (bytes). If a process writes more,
# the worker assumes that the command does not write one line per item, and stops the process.
AHEAD_BYTES = 1024 * 1024
NO_LINE = {
    'code': 'COMMAND_INVALID',
    'message': 'the item contains a line break, but the command reads one item per line',
    'hint': 'use --per-item, or --set item-format=json',
}


LINES_HINT = 'the command must write one line for each line that it reads; use --per-item to run it once per item, with any output'


class Mismatch(Exception):
    """The number of lines that the command has written differs from the number of items that it received."""


def map_command(command: Command, channel: Channel, head: MapHead) -> JsonObject:
    """Runs a `map` part, in batches if the command allows it. Returns the content of the message `ENDED`."""
    mapper = CommandMapper(channel, command, head)
    is_per_item = command.program.per_item or command.files is not None
    try:
        mapper.run(mapper.run_one_item if is_per_item else Batches(mapper).next)
    except Full:
        mapper.flush()
    except Hopeless as fault:
        return {'fatal': fault.failure()}
    return {}


class Batches:
    def __init__(self, mapper: CommandMapper) -> None:
        self._mapper = mapper
        # Maximum number of items for one process. After a failure, the first item without a result runs alone. If this
        # item succeeds, a later item has caused the failure, and the results before that item were lost in the buffer
        # of the command. To find the failing item, the maximum is halved at every failure, until an item fails alone.
        self._most = mapper.to
        self._alone = False

    def next(self, item: bytes) -> None:
        mapper = self._mapper
        if b'\n' in item:
            return mapper.fail(NO_LINE)
        batch = Batch(mapper, 1 if self._alone else self._most)
        failure = batch.run()
        if mapper.may_have_effects and batch.size > 1 and (failure is not None or mapper.at < batch.end):
            # The other items that the process has got may have run, so the executor decides about them.
            if failure is not None:
                mapper.fail(failure)
            raise Full
        if failure is None:
            self._alone = False
        elif batch.size == 1:
            mapper.fail(failure)
            self._alone, self._most = False, mapper.to
        else:
            self._alone, self._most = True, max(1, min(self._most, batch.end - mapper.at) // 2)
        mapper.return_rest_after_slice()


class Batch:
    """Sends items to one process, starting at `mapper.at`. The process must write exactly one line for each item."""

    def __init__(self, mapper: CommandMapper, most: int) -> None:
        self._mapper = mapper
        self._first = self.end = mapper.at
        self._limit = min(mapper.to, self._first + most)
        self._given_all = False
        self._bytes = 0
        # `_lines`: complete lines that are not reported yet; `_ahead`: their size; `_rest`: the beginning of the next
        # line.
        self._lines, self._ahead = deque(), 0
        self._rest, self._rest_bytes = [], 0
        self._received = 0

    @property
    def size(self) -> int:
        return self.end - self._first

    def run(self) -> JsonObject | None:
        """Runs the process. Returns the failure, or None if every item has its result. Raises Hopeless."""
        mapper = self._mapper
        try:
            run = self._run = mapper.command.start(self._source, self._on_output, items=self._limit - self._first)
            run.tick, run.tick_ms = mapper.tick, TICK_MS
            mapper.command.finish(run)
            wait_for_shutdown(mapper.state, run)
            mapper.exit_if_cancelled()
            if run.exit != 0:
                return mapper.command.failure_of(run)
            if self._rest:
                self._line(b'')
            # A process that does not read its input can write all lines and exit before the worker has sent all items.
            # The remaining items count as sent, so that the number of lines can be compared with the number of all
            # items.
            while not self._given_all and self.size <= self._received and self._next_lines():
                pass
            if not self._given_all or self._received != self.size:
                raise Mismatch
            self._report_lines(self.size)
        except Limit as fault:
            if self._received >= self.size:
                # Every item already has its line, so the long line belongs to no item.
                self._received += 1
                return self._mismatched()
            # A line is too long to be a result. The lines before it are valid results.
            self._report_lines(self.size)
            mapper.refuse(fault)
        except Mismatch:
            return self._mismatched()
        return None

    def _mismatched(self) -> JsonObject:
        given = self.size if self._given_all else self._limit - self._first
        words = 'the command wrote %d line%s for %s' % (
            self._received,
            '' if self._received == 1 else 's',
            '1 item' if given == 1 else 'items %d to %d, %d of them' % (self._first + 1, self._first + given, given),
        )
        if given > 1:
            raise Hopeless(words, LINES_HINT)
        self.end = self._first + 1
        return {'code': 'COMMAND_INVALID', 'message': words, 'hint': LINES_HINT}

    def _source(self) -> bytes:
        """Returns the next items as lines, or b'' if this process gets no more items. This is the case after the end of
        the time slice. The process then still handles the items that it has received."""
        if self.size > 0 and self._mapper.has_slice_ended:
            self._given_all = True
            return b''
        return self._next_lines()

    def _next_lines(self) -> bytes:
        lines, size = [], 0
        while size < PIECE and self.end < self._limit and self._bytes < BATCH_BYTES:
            item = self._mapper.items.get(self.end)
            if isinstance(item, Refused) or b'\n' in item:
                break
            lines += (item, b'\n')
            size += len(item) + 1
            self._bytes += len(item) + 1
            self.end += 1
        self._mapper.state.view[3] = self.end
        self._given_all = not lines
        return b''.join(lines)

    def _on_output(self, piece: bytes) -> None:
        *whole, rest = piece.split(b'\n')
        for line in whole:
            self._line(line)
        if rest:
            self._rest.append(rest)
            self._rest_bytes += len(rest)
            check_result(self._rest_bytes)
        if self._received > self.size and (self._given_all or self._ahead > AHEAD_BYTES):
            raise Mismatch
        if not self._run.find_missing_program():
            self._report_lines(self.size - 1)
        if self._mapper.may_have_effects:
            self._mapper.flush()

    def _line(self, line: bytes) -> None:
        if self._rest:
            line = b''.join(self._rest) + line
            self._rest, self._rest_bytes = [], 0
        self._lines.append(line)
        self._ahead += len(line) + 1
        self._received += 1

    def _report_lines(self, upto: int) -> None:
        """Reports the lines of the first `upto` items of this process. While the command runs, the line of its last
        item is not reported, because the command can still fail at that item."""
        while self._lines and self._mapper.at - self._first < upto:
            line = self._lines.popleft()
            self._ahead -= len(line) + 1
            self._mapper.result(line)
