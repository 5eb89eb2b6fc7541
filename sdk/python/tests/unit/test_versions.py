# @tier fast
"""The comparison of packages in a sandbox."""

import sys
from types import ModuleType
from unittest import mock

from support import ClientTest

from das_node import VersionMismatch
from das_node._transfer.bundle import list_versions
from das_node._worker.imports import SandboxGuard


class Versions(ClientTest):
    def load(self, name, **attributes):
        module = ModuleType(name)
        vars(module).update(attributes, __file__=str(self.folder / f'{name}.py'))
        loaded = mock.patch.dict(sys.modules, {name: module})
        loaded.start()
        self.addCleanup(loaded.stop)

    def test_a_version_comes_from_the_module_or_from_its_installation(self):
        (self.folder / 'Silent-2.0.dist-info').mkdir()
        self.load('silent')
        self.load('loud', __version__='1.0')
        self.load('unknown')
        versions = list_versions()
        self.assertEqual(
            [versions.get(name) for name in ('silent', 'loud', 'unknown', 'json')], ['2.0', '1.0', None, None]
        )

    def test_only_a_package_that_both_sides_have_imported_can_differ(self):
        guard = SandboxGuard({'equal': '1', 'different': '1', 'of_client': '1'})
        with guard:
            self.load('equal', __version__='1')
            self.load('of_worker', __version__='2')
        with self.assertRaisesRegex(VersionMismatch, '^different is 1 here, but 2 on'), guard:
            self.load('different', __version__='2')
        with self.assertRaises(VersionMismatch), guard:
            pass
