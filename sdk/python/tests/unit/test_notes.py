# @tier fast
"""The notes of jobs as warnings."""

import unittest
from unittest import mock

from das_node._client.jobs.notes import show_note
from das_node.errors import DasWarning


class NotesTest(unittest.TestCase):
    def test_a_note_cannot_control_the_terminal(self):
        with self.assertWarns(DasWarning) as caught:
            show_note(mock.Mock(), 'a\x1b[2J\rb')
        self.assertEqual(str(caught.warning), 'a\\u001b[2J\\u000db')
