# @tier fast
import errno
import unittest
from unittest import mock

from das_node._client.api.models import to_error
from das_node._worker import hints


class HintTest(unittest.TestCase):
    def test_a_refused_socket_has_a_hint_only_in_a_sandbox(self):
        error = OSError(errno.EAFNOSUPPORT, 'Address family not supported by protocol')
        self.assertEqual(hints.explain(error, str(error)), '')
        with mock.patch.object(hints, 'IS_SANDBOX', True):
            self.assertIn('install bubblewrap', hints.explain(error, str(error)))

    def test_a_crash_and_a_timeout_name_retries(self):
        for code, is_named in ('ITEM_CRASHED', True), ('ITEM_TIMEOUT', True), ('SCRIPT_IMPORT', False):
            self.assertEqual('retries' in str(to_error({'code': code, 'message': 'it has ended'})), is_named)
