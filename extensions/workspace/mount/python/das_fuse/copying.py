"""The mount of a job whose inputs stay on the submitter's machine, whatever the items do with them (ADR 30)."""

from __future__ import annotations

import errno

from .acl import read_heritage
from .outcomes import Failure
from .overlay import Overlay

TYPE_CHECKING = False
if TYPE_CHECKING:
    from .node import Node


class CopyingOverlay(Overlay):
    """The executor discards the removals of the log. So the new name of a renamed file needs its own content."""

    def rename(self, folder: Node, name: str, new_folder: Node, new_name: str, may_replace: bool) -> None:
        node = self._require(folder, name)
        if node.zone == 'work' and not node.is_new:
            # The overlay file system of Linux gives this answer too, and `mv` then copies the folder.
            if node.is_folder:
                raise Failure(errno.EXDEV)
            self._make_new(node, new_folder)
            # If the rename fails, the new file has the old name.
            self.log.names[folder, name] = None
        super().rename(folder, name, new_folder, new_name, may_replace)

    def _make_new(self, node: Node, folder: Node) -> None:
        """Turns a file of the submitter into one that the item has created. Open handles stay valid."""
        content, step = node.content, self.tree.source.extent_bytes
        for offset in range(0, content.size, step):
            content.write(offset, self.read(node, offset, step))
        self.log.expect(node)
        node.entry, node.is_new, node.other_links = {}, True, 0
        node.heritage = read_heritage(self.tree.source, folder)
