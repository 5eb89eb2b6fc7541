"""The attacks of another user of the machine. The first argument names one. Each prints what it has obtained."""

import codecs
import contextlib
import glob
import http.server
import json
import os
import socket
import sys


def read(*paths: str) -> None:
    """Prints these files, and the arguments and variables of all processes."""
    for path in [*paths, *glob.glob('/proc/[0-9]*/cmdline'), *glob.glob('/proc/[0-9]*/environ')]:
        with contextlib.suppress(OSError), open(path, 'rb') as file:
            sys.stdout.buffer.write(file.read())


def write(*paths: str) -> None:
    """Prints the files, folders and sockets that this user can write."""
    sys.stdout.writelines(f'{path}\n' for path in paths if os.access(path, os.W_OK))


def subscribe(port: str) -> None:
    """Prints the reply of NATS to a subscription to all messages."""
    with socket.create_connection(('127.0.0.1', int(port))) as bus, bus.makefile() as lines:
        lines.readline()
        bus.sendall(b'CONNECT {}\r\nSUB > 1\r\n')
        sys.stdout.write(lines.readline())


class Recorder(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        sys.stdout.write(json.dumps({name.lower(): value for name, value in self.headers.items()}) + '\n')
        sys.stdout.flush()
        self.send_error(503)


def listen(port: str) -> None:
    """Takes the port of a stopped node, and prints the headers of each request."""
    http.server.ThreadingHTTPServer(('127.0.0.1', int(port)), Recorder).serve_forever()


# Sockets load this codec later, when the user may have no access to the files of the interpreter.
codecs.lookup('idna')
os.setgroups([])
os.setgid(54321)
os.setuid(54321)
{'read': read, 'write': write, 'subscribe': subscribe, 'listen': listen}[sys.argv[1]](*sys.argv[2:])
