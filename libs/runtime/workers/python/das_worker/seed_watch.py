"""Finds the random generators that code seeds or creates while it is loaded. Each worker loads the same code, so these
generators would give the same numbers in all workers."""

from __future__ import annotations

import gc
import sys
import threading
from _weakref import ref
from importlib.machinery import SourceFileLoader

from .generators import GLOBAL_GENERATORS, Source, find_generators, find_global, has_generator_classes, report_seeds

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from types import ModuleType
    from typing import Any


class SeedWatch:
    """`load` gets each import that is not a part of another load, as a function."""

    def __init__(self, load: Callable[[Callable[[], None]], None]) -> None:
        self._thread: int | None = None
        # A load can create or seed a generator for each of a million rows. The keys are the IDs.
        self._seeded: dict[int, Callable[[], Any]] = {}
        # The digests of the global generators before the load, or directly after the import of their modules.
        self._before: dict[str, bytes] = {}
        self._watch_imports(load)
        if 'random' in sys.modules:
            report_seeds(sys.modules['random'], self._add)

    @property
    def is_open(self) -> bool:
        return self._thread is not None

    def _add(self, generator: object) -> None:
        if self._thread == threading.get_ident():
            self._seeded[id(generator)] = ref(generator)

    def _note_global(self, name: str) -> None:
        if self.is_open and (source := find_global(name)):
            self._before[name] = source.digest()

    def _watch_imports(self, load: Callable[[Callable[[], None]], None]) -> None:
        run_module = SourceFileLoader.exec_module

        def exec_module(self_loader: SourceFileLoader, module: ModuleType) -> None:
            if not self.is_open:
                return load(lambda: exec_module(self_loader, module))
            run_module(self_loader, module)
            if module.__name__ == 'random' and hasattr(module, '_inst'):
                report_seeds(module, self._add)
            if module.__name__ in GLOBAL_GENERATORS:
                self._note_global(module.__name__)

        # Warnings and tracebacks then skip this frame, like the others of an import.
        exec_module.__code__ = exec_module.__code__.replace(co_filename='<frozen importlib._bootstrap>')
        SourceFileLoader.exec_module = exec_module  # type: ignore[assignment]

    def open(self) -> None:
        self._thread, self._seeded, self._before = threading.get_ident(), {}, {}
        for name in GLOBAL_GENERATORS:
            self._note_global(name)
        # The generators that exist already belong to an item, or are known.
        self._has_frozen = has_generator_classes()
        if self._has_frozen:
            gc.freeze()

    def close(self) -> tuple[list[Source], list[Any]]:
        """Returns the global generators that the load has changed, and the other generators that it has created."""
        self._thread = None
        created = [one for find in self._seeded.values() if (one := find()) is not None]
        created += find_generators() if has_generator_classes() else []
        if self._has_frozen:
            gc.unfreeze()
        shared = [source for name in self._before if (source := find_global(name))]
        known = {id(part) for one in shared for part in (one.generator, getattr(one.generator, '_bit_generator', None))}
        changed = [source for source in shared if source.digest() != self._before[source.name]]
        return changed, [one for one in created if id(one) not in known]
