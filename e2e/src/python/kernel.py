"""A real Jupyter kernel for tests. It has the interpreter and the variables of the test."""
import re
from collections import defaultdict
from contextlib import contextmanager
from textwrap import dedent

from jupyter_client.manager import start_new_kernel

TIMEOUT = 120


class Kernel:
    """Runs cells, and collects what a notebook would show under each of them."""

    def __init__(self, manager, client):
        self._manager = manager
        self._client = client
        # The text of the streams, values and tracebacks, by the ID of the cell.
        self.shown = defaultdict(str)

    def start(self, code):
        """Starts a cell, and returns its ID."""
        return self._client.execute(dedent(code), stop_on_error=False)

    def run(self, code):
        """Runs a cell to its end, and returns its ID. A cell that raises shows its traceback."""
        cell = self.start(code)
        while self._receive() != (cell, 'idle'):
            pass
        return cell

    def show(self, code):
        """Runs a cell to its end, and returns what it shows."""
        return self.shown[self.run(code)]

    def wait_for(self, cell, text):
        """Waits until a cell shows a text. Raises `queue.Empty` if the kernel is silent for too long."""
        while text not in self.shown[cell]:
            self._receive()

    def restart(self):
        """Kills the kernel, and starts a new one."""
        self._manager.restart_kernel(now=True)
        self._client.wait_for_ready(TIMEOUT)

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
        yield Kernel(manager, client)
    finally:
        client.stop_channels()
        manager.shutdown_kernel()
