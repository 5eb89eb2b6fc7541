# @tier fast
"""The output of calls that run again, and the source lines of tracebacks."""

import contextlib
import io
import linecache
import unittest

from das_node._client.jobs.output import Printer
from das_node._client.pools.outcomes import add_source_lines


def show(*events):
    printer = Printer()
    with contextlib.redirect_stdout(io.StringIO()) as out:
        for part, attempt, lines in events:
            printer.show({'part': part, 'attempt': attempt, 'stream': 'stdout', 'lines': list(lines)})
    return out.getvalue().replace('\n', '')


class OutputTest(unittest.TestCase):
    def test_attempts_of_the_same_calls_show_each_line_once(self):
        self.assertEqual(show(('map:0-4', 1, 'aa'), ('map:0-4', 2, 'aaab'), ('map:0-4', 1, 'abc')), 'aaabc')

    def test_a_retry_shows_only_new_lines_but_the_rest_of_its_part_shows_all(self):
        self.assertEqual(show(('map:0-4', 1, 'aa'), ('map:1-2~1', 1, 'ab'), ('map:2-4', 1, 'aa')), 'aabaa')

    def test_only_a_frame_without_its_line_gets_one(self):
        linecache.cache['<cell>'] = (0, None, ['  here\n'], '<cell>')
        self.addCleanup(linecache.cache.pop, '<cell>')
        frame = '  File "<cell>", line 1, in f\n'
        self.assertEqual(add_source_lines(f'{frame}{frame}    there\nE'), f'{frame}    here\n{frame}    there\nE')
