"""Runs the steps of a job: `reduce`, `gather` and `main`. If the script has no `gather`, the results of all buckets are
merged in the order of their keys instead."""

from __future__ import annotations

from . import failures
from .channel import Channel, Message
from .convert import unpack_table
from .encode import check_result, encode, to_bytes
from .exact import decode_exact, encode_exact
from .keys import canonical, normal, order
from .mapping import describe
from .reporting import FLUSH_BYTES
from .script import is_async, wants_params
from .spill import Results, Spill, merged

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable

    from das_sandbox.json_types import JsonObject

    from .heads import GatherHead
    from .script import Script
    from .state import State


class Lines:
    """Sends lines of the result in messages of many lines each."""

    def __init__(self, channel: Channel) -> None:
        self._channel = channel
        self._waiting = []
        self._size = 0

    def value(self, value: object) -> None:
        self.raw(to_bytes(encode(value)))

    def raw(self, line: bytes) -> None:
        check_result(len(line))
        if self._size and self._size + len(line) > FLUSH_BYTES:
            self.flush()
        self._waiting.append(line)
        self._size += len(line)

    def flush(self) -> None:
        if self._waiting:
            self._channel.send(Message.STEP_LINES, b'\n'.join(self._waiting), b'\n')
            self._waiting = []
            self._size = 0


def receive(channel: Channel, take: Callable[[int, bytes], None]) -> None:
    """Receives the input of a step: pages with data, until the executor reports their end. For each page, calls `take` with
    the number of the bucket (0 if the data has no buckets) and the data."""
    while True:
        kind, payload = channel.read()
        if kind == Message.INPUT_ENDED:
            return
        take(int.from_bytes(payload[:4], 'little'), payload[4:])


def reduce_bucket(channel: Channel, script: Script, state: State) -> int:
    """Runs `reduce` for all keys of a bucket, in key order. The values of each key are in item order."""
    groups = grouped(channel, state)
    call = script.caller('reduce', 2)
    lines = Lines(channel)
    for key, values in sorted(groups.values(), key=lambda group: order(normal(group[0]))):
        state.advance()
        script.streams.item = key
        script.streams.enter()
        value = call(key, values)
        if hasattr(value, '__next__') or hasattr(value, '__anext__'):
            value = script.drain(value)
        if script.has('gather'):
            lines.raw(to_bytes(encode_exact({'key': key, 'value': value}, 0)))
        else:
            lines.value({'key': normal(key), 'value': value})
    lines.flush()
    return len(groups)


def grouped(channel: Channel, state: State) -> dict[object, tuple[object, list[object]]]:
    groups = {}
    rest = []

    def take(_: int, raw: bytes) -> None:
        state.advance()
        cut = raw.rfind(b'\n') + 1
        if cut == 0:
            rest.append(raw)
            return
        block = b''.join(rest) + raw[:cut]
        rest[:] = [raw[cut:]]
        for key, value in decode_exact(block):
            name = key if type(key) is str else (canonical(key),)
            known = groups.get(name)
            if known is None:
                groups[name] = (key, [value])
            else:
                known[1].append(value)

    receive(channel, take)
    return groups


def gather(channel: Channel, script: Script, head: GatherHead) -> int:
    spill = Spill()
    try:
        receive(channel, spill.add)
        lines = Lines(channel)
        if head['merge']:
            for _, line, _ in merged(spill):
                lines.raw(line)
            count = spill.lines
        else:
            results = Results(spill, head['keyed'])
            script.streams.enter()
            count = write_result(script, lines, script.caller('gather', 1)(results))
        lines.flush()
        return count
    finally:
        spill.close()


def main_step(channel: Channel, script: Script) -> int:
    function = script.functions['main']
    lines = Lines(channel)
    count = write_result(script, lines, call_with_params(script, 'main', function))
    lines.flush()
    return count


def call_with_params(script: Script, name: str, function: object) -> object:
    """Calls `main` or `split`. The script can define these functions with or without the argument `params`."""
    if not callable(function):
        raise TypeError('the script defines no callable %s' % name)
    value = function(script.params) if wants_params(function, 0) else function()
    return script.wait(value) if is_async(function) and hasattr(value, '__await__') else value


def write_result(script: Script, lines: Lines, value: object) -> int:
    """Writes the result of a step: one line for each element of a list, generator or iterator, and one line for any
    other value. A table is a list of rows."""
    value = unpack_table(value)
    if (
        not isinstance(value, (list, tuple, Results))
        and not hasattr(value, '__next__')
        and not hasattr(value, '__anext__')
    ):
        lines.value(value)
        return 1
    count = 0
    for element in script.each(value):
        lines.value(element)
        count += 1
    return count


def step_failure(name: str, thrown: BaseException) -> JsonObject:
    failure = describe(thrown)
    failure['message'] = failures.short('%s failed: %s' % (name, failure['message']), failures.MESSAGE_CHARS)
    return failure
