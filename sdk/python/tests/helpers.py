"""Lets tests see whether a call runs, without measuring time."""

import time
import uuid

from das_node import worker

TIMEOUT = 60
# A limit that a test lets expire (s). A stall of the machine must not use it up.
SHORT_LIMIT = 10


def create_name():
    return f'test-{uuid.uuid4().hex}'


def wait_until(condition):
    deadline = time.monotonic() + TIMEOUT
    while not condition():
        assert time.monotonic() < deadline, 'the condition did not become true'
        time.sleep(0.02)


def hold(name):
    """A call that never ends. It holds a lock for as long as it runs."""
    with worker.lock(name, ttl=3600):
        time.sleep(3600)


def pass_gate(name):
    """A call that ends when the test releases a lock."""
    with worker.lock(name, wait=TIMEOUT):
        return name


def is_held(name):
    try:
        with worker.lock(name, wait=0):
            return False
    except worker.LockTimeout:
        return True
