"""A real Jupyter kernel for tests. It has the interpreter and the variables of the test."""
import re
from collections import defaultdict
from contextlib import contextmanager
from textwrap import dedent

from jupyter_client.manager import start_new_kernel

TIMEOUT = 120


class Kernel:
    """Runs cells, and collects what a notebook would show under each of them."""

    def __init__(self, client):
        self._client = client
        # The text of the streams, values and tracebacks, by the ID of the cell.
        self.shown = defaultdict(str)

    def run(self, code):
        """Runs a cell to its end, and returns its ID. A cell that raises shows its traceback."""
        cell = self._client.execute(dedent(code), stop_on_error=False)
        while self._receive() != (cell, 'idle'):
            pass
        return cell

    def show(self, code):
        """Runs a cell to its end, and returns what it shows."""
        return self.shown[self.run(code)]

    def _receive(self):
        message = self._client.get_iopub_msg(timeout=TIMEOUT)
        cell, content = message['parent_header'].get('msg_id'), message['content']
        texts = [content.get('text', ''), content.get('data', {}).get('text/plain', '')]
        self.shown[cell] += re.sub(r'\x1b\[[\d;]*m', '', ''.join(texts) + '\n'.join(content.get('traceback', [])))
        return cell, content.get('execution_state')


@contextmanager
def open_kernel(folder):
    """Yields a kernel that works in `folder`."""
    manager, client = start_new_kernel(startup_timeout=TIMEOUT, cwd=str(folder))
    try:
        yield Kernel(client)
    finally:
        client.stop_channels()
        manager.shutdown_kernel()
