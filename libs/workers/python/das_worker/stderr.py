"""Passes on what a command writes to standard error: all of it to the log of the job, and its end to a failure."""

from __future__ import annotations

import os
import re

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable

# A failure has this many lines of this length, which together fit into its traceback.
FAILURE_LINES = 20
LINE_BYTES = 380
LABEL_CHARS = 60
COLOR = re.compile(rb'\x1b\[[0-9;]*[mK]')
ERROR_WORDS = re.compile(
    r"(error|exception)\b|fatal|panic|invalid|cannot|can't|could not|unable|no such|not found|denied|read-only", re.I
)


def split_lines(tail: bytes) -> list[str]:
    """Returns the lines that are not empty, without colors. They keep their indentation, which aligns markers."""
    lines = COLOR.sub(b'', tail).splitlines()
    return [shorten(line.rstrip()).decode('utf-8', 'replace') for line in lines if line.strip()]


def shorten(line: bytes) -> bytes:
    """Removes the middle of a long line, because the reason often follows a long path."""
    return line if len(line) <= LINE_BYTES else line[: LINE_BYTES // 2] + b'...' + line[-LINE_BYTES // 2 :]


def choose_headline(lines: list[str]) -> str:
    """Returns the line for the message of a failure. The last line is often useless: `Execution halted`, a marker of a
    compiler, or a frame of a stack. Indented lines are details, and a line like `1 error` only counts earlier ones."""
    statements = [line for line in lines if not line[0].isspace() and not re.match(r'\d+ (error|warning)', line)]
    errors = [line for line in statements if ERROR_WORDS.search(line)]
    return (errors or statements or lines or [''])[-1].strip()


def create_logger(number: int | None, item: bytes) -> Callable[[bytes], None]:
    """Returns a function that writes to the log. If the command runs for one item, each line begins with its label."""
    if number is None:
        return write_all
    is_new_line = True

    def log(piece: bytes) -> None:
        # A program can write one line in several pieces.
        nonlocal is_new_line
        label = format_label(number, item)
        write_all((label if is_new_line else b'') + label.join(piece.splitlines(True)))
        is_new_line = piece.endswith((b'\n', b'\r'))

    return log


def format_label(number: int, item: bytes) -> bytes:
    """Returns a text such as `item 4 (src/a.c): `, by which `das run` groups lines. A long path keeps its end."""
    text = ' '.join(item[-4 * LABEL_CHARS :].decode('utf-8', 'replace').split())
    if text in ('', str(number)):
        return b'item %d: ' % number
    return b'item %d (%s): ' % (number, (text if len(text) <= LABEL_CHARS else '...' + text[-LABEL_CHARS:]).encode())


def write_all(piece: bytes) -> None:
    while piece:
        piece = piece[os.write(2, piece) :]
