# @tier fast
"""The time zone and the locale that a sandbox gets."""

import shutil
import tempfile
import unittest
from pathlib import Path

from das_node._client.jobs.surroundings import describe_surroundings


def find_zone(given):
    return describe_surroundings({'TZ': str(given)}).get('surroundings', {}).get('TZ')


class Surroundings(unittest.TestCase):
    def test_defaults_and_other_variables_stay(self):
        defaults = {'TZ': 'Etc/UTC', 'LANG': 'C.UTF-8', 'LC_CTYPE': 'C.UTF-8', 'KEY': 'secret'}
        self.assertEqual(describe_surroundings(defaults), {})
        own = {'LC_TIME': 'en_DK.UTF-8', 'NODE_ENV': 'production'}
        self.assertEqual(describe_surroundings({**defaults, **own}), {'surroundings': own})

    def test_the_variable_names_the_zone(self):
        self.assertEqual([find_zone(given) for given in (':Asia/Tokyo', '', ':/missing')], ['Asia/Tokyo', None, None])

    def test_a_file_is_known_by_its_target_its_original_or_its_rule(self):
        original = '/usr/share/zoneinfo/America/Chicago'
        with tempfile.TemporaryDirectory() as folder:
            link, copy, unknown = (Path(folder, name) for name in ('link', 'copy', 'unknown'))
            link.symlink_to(original)
            shutil.copy(original, copy)
            unknown.write_bytes(b'TZif\nJST-9\n')
            zones = [find_zone(path) for path in (link, copy, unknown)]
        self.assertEqual(zones, ['America/Chicago', 'America/Chicago', 'JST-9'])
