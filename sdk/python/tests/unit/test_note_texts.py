# @tier fast
"""The texts of the warnings that notes become."""

import unittest
import warnings
from unittest.mock import Mock

from das_node._client.jobs.notes import name_keywords, show_notes


class NoteTextsTest(unittest.TestCase):
    def test_a_flag_becomes_its_keyword(self):
        for note, expected in {
            '(9 per second; --limit log-rate) and (--limit log-size)': '(9 per second; log_rate=) and (log_size=)',
            'use --limit processes=10, or': 'use processes=10, or',
            "add this before your command:\n  --include 'a b' --include /c:rw": "add include=['a b', '/c:rw']",
            'To send it, add --include data/a.csv': "To send it, add include=['data/a.csv']",
            'raise --set progress-timeout, or add --sandbox': 'raise call_timeout=, or add sandbox=True',
            '--set speculative-attempts=off saves this work': 'speculative_attempts=False saves this work',
        }.items():
            self.assertEqual(name_keywords(note), expected)

    def test_commands_and_the_flags_of_nodes_remain(self):
        for note in ('run `das up --env NAME`', 'das retry j-1 --rate 5/s keeps them', 'add --allow-read /data'):
            self.assertEqual(name_keywords(note), note)

    def test_the_confirmation_of_a_stop_is_no_warning(self):
        with warnings.catch_warnings(record=True) as shown:
            warnings.simplefilter('always')
            show_notes(Mock(), ['stop confirmed: no node runs a part of this job', 'raise --memory'])
        self.assertEqual([str(one.message) for one in shown], ['raise memory='])
