"""An empty machine, and servers that run in the process of the test."""

import os
import tempfile
import threading
import unittest
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from unittest import mock


class Handler(BaseHTTPRequestHandler):
    def reply(self, text, status=200):
        self.send_response(status)
        self.send_header('Content-Length', str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())

    def log_message(self, *_):
        pass


class ClientTest(unittest.TestCase):
    """Each test has its own home and working directory. It has no variables, and no command `das`."""

    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix='das-test-')
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name).resolve()
        self.home = self.folder / 'home'
        self.home.mkdir(0o700)
        (self.folder / 'below').mkdir()
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(self.folder / 'below')
        variables = mock.patch.dict(os.environ, {'PATH': '', 'HOME': folder.name}, clear=True)
        variables.start()
        self.addCleanup(variables.stop)

    def install_das(self, text):
        """Puts a command `das` with this text on the PATH."""
        (self.folder / 'das').write_text(text)
        (self.folder / 'das').chmod(0o700)
        os.environ['PATH'] = str(self.folder)

    def serve(self, handler, context=None):
        """Runs a server until the end of the test, and returns its URL. With a context, it uses TLS."""
        server = ThreadingHTTPServer(('127.0.0.1', 0), handler)
        if context:
            server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=[0.01], daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return f'{"https" if context else "http"}://127.0.0.1:{server.server_port}'
