"""Stands for the variable of a module or of the script whose value cannot travel."""

from __future__ import annotations

from typing import NoReturn

from das_node.errors import DasError

OPERATIONS = 'bool call contains enter getitem iter exit len next setitem str'.split()


class Unsent:
    """Fails each use. The value from the worker's own import could be another database than the caller's."""

    def __init__(self, key: tuple[str, str], reason: str) -> None:
        self.cause = key, reason

    def __reduce__(self) -> tuple[object, ...]:
        return Unsent, self.cause

    def __getattr__(self, name: str) -> NoReturn:
        # pickle looks for optional methods.
        if name.startswith('__'):
            raise AttributeError(name)
        self._refuse()

    def _refuse(self, *_: object, **__: object) -> NoReturn:
        key, reason = self.cause
        message = (
            f'your program sets {".".join(key).removeprefix("__main__.")}, but calls cannot get that value: {reason}'
        )
        raise DasError(message, hint='set it in an initializer')


for _operation in OPERATIONS:
    setattr(Unsent, f'__{_operation}__', Unsent._refuse)
