"""Finds the lines for a failure in what a command has written."""

from __future__ import annotations

import os
import re

# A failure has this many lines of this length, which together fit into its traceback.
FAILURE_LINES = 20
LINE_BYTES = 380
COLOR = re.compile(rb'\x1b\[[0-9;]*[mK]')
ERROR_WORDS = re.compile(
    r"(error|exception)\b|fatal|panic|invalid|cannot|can't|could not|unable|no such|not found|denied|read-only", re.I
)
WARNING = re.compile(r'(^|: |\[)\w*(warn(ing)?|note|notice|info)( messages?)?[:\]]', re.I)


def split_lines(tail: bytes) -> list[str]:
    """Returns the lines that are not empty, without colors. They keep their indentation, which aligns markers."""
    lines = COLOR.sub(b'', tail).splitlines()
    return [shorten(line.rstrip()).decode('utf-8', 'replace') for line in lines if line.strip()]


def shorten(line: bytes) -> bytes:
    """Removes the middle of a long line, because the reason often follows a long path."""
    return line if len(line) <= LINE_BYTES else line[: LINE_BYTES // 2] + b'...' + line[-LINE_BYTES // 2 :]


def choose_headline(lines: list[str]) -> str:
    """Returns the line for the message of a failure. The last line is often useless: `Execution halted`, a marker of a
    compiler, or a frame of a stack. Indented lines are details, and a line like `1 error` only counts earlier ones.
    A warning would look like the cause, so there may be no such line."""
    lines = [line for line in lines if not WARNING.search(line)]
    statements = [line for line in lines if not line[0].isspace() and not re.match(r'\d+ (error|warning)', line)]
    errors = [line for line in statements if ERROR_WORDS.search(line)]
    return (errors or statements or lines or [''])[-1].strip()


def write_all(piece: bytes) -> None:
    """Writes to the log of the job."""
    while piece:
        piece = piece[os.write(2, piece) :]
