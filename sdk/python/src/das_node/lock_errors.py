"""The errors of locks outside a worker. `das_node.worker` publishes them."""

from .errors import DasError


class LockError(DasError):
    """The lock cannot be acquired."""


class LockTimeout(LockError):
    """Another holder kept the lock for longer than `wait`."""


class LockLost(LockError):
    """The lock has expired."""
