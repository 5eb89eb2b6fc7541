"""Records what the items of one part do (ADR 28). Only renames and removals of the submitter's entries keep their
order. All else is the final state of a node, so a temporary file costs nothing but the check that its name is free."""

from __future__ import annotations

import os
import stat
from collections import Counter

TYPE_CHECKING = False
if TYPE_CHECKING:
    from das_sandbox.json_types import JsonObject

    from .node import Node
    from .tree import Tree

    Name = tuple[Node, str]


class Log:
    def __init__(self, tree: Tree) -> None:
        self.tree = tree
        # The state that paths of the submitter must still have: a version, `folder`, or None for a free name.
        self.expected: dict[str, str | None] = {}
        # The `FileChange`s whose order matters.
        self.steps: list[JsonObject] = []
        # The new folders that a step has created. Later steps rename and remove them like old ones.
        self.placed: set[Node] = set()
        # The new nodes that may be one with those of other parts, by their first paths.
        self.mergeable: dict[Node, str] = {}
        # The changed names of the work, and those of state and caches with the nodes that they had before.
        self.names: dict[Name, None] = {}
        self.discarded_names: dict[Name, Node | None] = {}
        self.state_names: set[Name] = set()
        # The nodes that were changed or opened for writing, and those that have a new path.
        self.changed: dict[Node, None] = {}
        self.moved: list[Node] = []
        # The files that were opened for reading, and those that were locked exclusively.
        self.read: set[Node] = set()
        self.locked: set[Node] = set()
        # The old files of the work that have lost their names.
        self.removed: list[Node] = []
        # The paths that got a whole new content without a test for their existence, each with the first node there.
        self.replaced: dict[str, Node] = {}
        # Counts how often a missing name was looked up.
        self.misses: Counter[Name] = Counter()
        # The files of other users that were opened for reading. Their modes show the rights of the submitter.
        self.foreign: set[Node] = set()

    def expect(self, node: Node) -> None:
        """Makes the part depend on the version of a node that it has seen."""
        self.mergeable.pop(node, None)
        if node.entry:
            self.expected.setdefault(node.origin, 'folder' if node.is_folder else node.entry['version'])

    def expect_free(self, folder: Node, name: str) -> str:
        """Is called for a name without a node. Returns its path before the part, unless that is already expected."""
        origin = folder.origin and os.path.join(folder.origin, name)
        if not origin or origin in self.expected:
            return ''
        self.expected[origin] = None
        return origin

    def remove(self, node: Node) -> None:
        self.expect(node)
        if self.is_real(node):
            self.steps.append({'kind': 'remove', 'path': node.path, 'isFolder': node.is_folder})
        if node.entry and not node.is_folder:
            self.removed.append(node)

    def rename(self, node: Node, folder: Node, path: str, replaced: Node | None) -> None:
        """Is called before the FUSE server moves the node."""
        self.expect(node)
        if replaced is not None:
            self.remove(replaced)
            if self.is_real(node) and self.is_real(replaced):
                self.steps.pop()
        if self.is_real(node):
            self._place(folder)
            self.steps.append({'kind': 'rename', 'from': node.path, 'path': path})

    def is_real(self, node: Node) -> bool:
        """Returns whether the submitter has the node after the steps so far."""
        return not node.is_new or node in self.placed

    def _place(self, folder: Node | None) -> None:
        missing: list[Node] = []
        while folder is not None and not self.is_real(folder):
            missing.append(folder)
            folder = self.tree.resolve(os.path.dirname(folder.path))
        for one in reversed(missing):
            self.placed.add(one)
            self.steps.append(describe_folder(one))


def describe_folder(node: Node) -> JsonObject:
    return {'kind': 'folder', 'path': node.path, 'mode': stat.S_IMODE(node.mode) & 0o777}
