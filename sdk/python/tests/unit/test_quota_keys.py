# @tier fast
"""The key of the quota of a `Cluster`."""

import sys
import unittest
from unittest import mock

from das_node._client.jobs.quotas import describe_cluster_quota


def get_key(script='/srv/shop/main.py', **keywords):
    with mock.patch.dict(sys.modules, __main__=mock.Mock(__file__=script)):
        return describe_cluster_quota(keywords)['key']


class QuotaKeysTest(unittest.TestCase):
    def test_a_name_alone_decides(self):
        self.assertEqual(get_key(name='crm', rate='5/s'), 'pool:crm')

    def test_any_name_gives_a_valid_key_of_its_own(self):
        keys = {get_key(name=name) for name in ('a\tb', 'a\nb', 'a\udcffb', 'x' * 200, 'x' * 199)}
        self.assertEqual([key.isprintable() and len(key) <= 200 for key in keys], [True] * 5)

    def test_programs_without_a_name_differ_by_folder_and_rate(self):
        self.assertEqual(len({get_key(), get_key(rate='5/s'), get_key('/srv/blog/main.py')}), 3)

    def test_the_default_survives_a_new_release_folder(self):
        self.assertEqual(get_key('/srv/shop/releases/41/main.py'), get_key('/srv/shop/releases/f3a9/main.py'))
