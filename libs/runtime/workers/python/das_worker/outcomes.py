"""Builds the frames that report the outcomes of items. The worker sends such a frame, or first keeps it as a record."""

from __future__ import annotations

import sys
from typing import NamedTuple

from . import failures
from .channel import U32, Message, create_frame, dumps

TYPE_CHECKING = False
if TYPE_CHECKING:
    from das_sandbox.json_types import JsonObject


class Outcome(NamedTuple):
    """The end of an item, or of a batch. The frames must be sent in the order of their items."""

    frame: bytes
    # The number of failed items. A pause counts as too many, so that it ends the part before a further item starts.
    failures: int = 0


def to_result(line: bytes) -> Outcome:
    return Outcome(create_frame(Message.RESULTS, U32.pack(1), line, b'\n'))


def to_pairs(items: int, parts: list[tuple[int, bytes]]) -> Outcome:
    """`parts` has the lines of each bucket."""
    head = dumps({'items': items, 'buckets': [[bucket, len(raw)] for bucket, raw in parts]})
    return Outcome(create_frame(Message.PAIRS, U32.pack(len(head)), head, *[raw for _, raw in parts]))


def to_success(ending: JsonObject) -> Outcome:
    """For a command, whose output the executor already has."""
    return Outcome(create_frame(Message.ITEM_SUCCEEDED, dumps(ending)))


def to_failure(item: int, failure: JsonObject, text: str | bytes | None) -> Outcome:
    """`text` shows the item."""
    report = {**failure, 'item': item}
    if failure.get('code') == 'ITEM_LIMIT':
        report['message'] = 'item %d: %s' % (item + 1, failure['message'])
    if text is not None:
        shown = text[:1000].decode('utf-8', 'replace') if isinstance(text, bytes) else text
        report['itemText'] = failures.scrub(failures.short(shown, failures.ITEM_CHARS))
    is_pause = isinstance(failure.get('retry'), dict)
    return Outcome(create_frame(Message.ITEM_FAILED, dumps(report)), sys.maxsize if is_pause else 1)
