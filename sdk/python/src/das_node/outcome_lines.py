"""Reads the outcomes of the calls of a job in the thread that waits for them."""

from __future__ import annotations

from collections.abc import Generator, Mapping
from contextlib import ExitStack, suppress
from functools import partial
from typing import Any
from urllib.parse import quote

from .connection import NETWORK_ERRORS, Connection, read_lines
from .wire import ERROR_MARK, REPORT_MARK


def follow_outcomes(connection: Connection, job: str) -> Generator[dict[str, Any], None, None]:
    """Yields the lines of a job up to its `end`, also across breaks. An outcome can arrive twice.

    A line with a `cursor` arrives every second. Raises `Refused` or `NotReachable`.
    """
    after = ''
    while True:
        with ExitStack() as stack, suppress(*NETWORK_ERRORS):
            path = f'/v1/jobs/{job}/results?follow=1&unordered=1{after}'
            for lines in read_lines(connection.repeat(partial(_open, connection, stack, path))):
                for line in lines:
                    if 'cursor' in line:
                        after = f'&after={quote(line["cursor"], safe="")}'
                    yield line
                    if 'end' in line:
                        return


def _open(connection: Connection, stack: ExitStack, path: str, url: str) -> Any:
    return stack.enter_context(connection.open(url, 'GET', path))[0]


def is_result(line: Mapping[str, Any]) -> bool:
    """Returns whether a line is the outcome of a call that has returned."""
    return 'value' in line and not line['value'].rpartition(REPORT_MARK)[2].startswith(ERROR_MARK)
