# @tier fast
"""The texts of the warnings that notes become."""

import unittest
import warnings
from unittest.mock import Mock

from das_node._client.jobs.notes import name_keywords, show_note


def annotate(option, quote, **details):
    return {'code': 'option', 'option': option, 'quote': quote, **details}


INCLUDES = "this before your command:\n  --include 'a b' --include /c:rw"
ANNOTATIONS = [
    annotate('limits.logLinesPerSecond', '--limit log-rate'),
    annotate('limits.logBytes', '--limit log-size'),
    annotate('limits.processes', '--limit processes='),
    annotate('include', '--include'),
    annotate('include', INCLUDES, values=['a b', '/c:rw']),
    annotate('include', '--include data/a.csv', values=['data/a.csv']),
    annotate('timeoutMs', '--set progress-timeout'),
    annotate('sandbox', '--sandbox'),
    annotate('allowRead', '--allow-read'),
    {'code': 'keepFiles', 'quote': 'run it with --output-dir DIR'},
    {'code': 'ofALaterVersion', 'quote': 'keeps them'},
]


class NoteTextsTest(unittest.TestCase):
    def test_a_flag_becomes_its_keyword(self):
        for note, expected in {
            '(9 per second; --limit log-rate) and (--limit log-size)': '(9 per second; log_rate=) and (log_size=)',
            'use --limit processes=10, or': 'use processes=10, or',
            f'add {INCLUDES}': "add include=['a b', '/c:rw']",
            'To send it, add --include data/a.csv': "To send it, add include=['data/a.csv']",
            'raise --set progress-timeout, or add --sandbox': 'raise call_timeout=, or add sandbox=True',
            'To get them, run it with --output-dir DIR': 'To get them, return their contents',
        }.items():
            self.assertEqual(name_keywords(note, ANNOTATIONS), expected)

    def test_commands_and_the_flags_of_nodes_remain(self):
        for note in ('run `das up --env NAME`', 'das retry j-1 --rate 5/s keeps them', 'add --allow-read /data'):
            self.assertEqual(name_keywords(note, ANNOTATIONS), note)

    def test_a_text_without_annotations_remains(self):
        self.assertEqual(name_keywords('add --sandbox', ()), 'add --sandbox')

    def test_the_confirmation_of_a_stop_is_no_warning(self):
        with warnings.catch_warnings(record=True) as shown:
            warnings.simplefilter('always')
            show_note(Mock(), 'no node runs a part of this job', [{'code': 'stopConfirmed'}])
            show_note(Mock(), 'raise --memory', [annotate('limits.memoryBytes', '--memory')])
        self.assertEqual([str(one.message) for one in shown], ['raise memory='])
