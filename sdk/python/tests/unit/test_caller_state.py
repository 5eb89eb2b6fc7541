# @tier fast
"""The state of the caller that travels with a call, and the reports that return."""

import logging
import subprocess
import sys
import unittest
from pathlib import Path
from unittest import mock

from support import ClientTest

import das_node
from das_node import DasWarning
from das_node._client.pools import outcomes
from das_node._transfer import reports
from das_node._worker import job

PREAMBLE = """
import sys, types, warnings
sys.path[:0] = [{source!r}, '.', 'site-packages']
warnings.showwarning = lambda message, *_: print(message)
from das_node._client.pools import outcomes, pickling
from das_node._worker import job
class Store:
    is_workspace_job = True
def send(function):
    pickling.FUNCTION_INLINE_MAX = 10**6
    store = Store()
    open('item', 'w').write(pickling.encode_call(pickling.encode_function(function, store, 0), (), {{}}, store, 0).text)
"""
WORKER = """
from das_node._transfer import module_variables
module_variables.IS_WORKSPACE_JOB = {is_workspace_job}
print(*outcomes.decode_outcome(job.run_call(open('item').read()), types.SimpleNamespace(load=None)))
"""
PACKAGE = """
import types
conf = types.SimpleNamespace(flag=False)
_state = [False]
class Backend(types.ModuleType):
    exact = property(lambda _: _state[0], lambda _, value: _state.__setitem__(0, value))
backend = Backend('pkg.backend')
"""


class SentStateTest(ClientTest):
    def run_program(self, text):
        program = PREAMBLE.format(source=str(Path(das_node.__file__).parents[1])) + text
        return subprocess.check_output([sys.executable, '-B', '-S', '-c', program], text=True).strip()

    def install(self, name, text):
        Path('site-packages').mkdir(exist_ok=True)
        Path('site-packages', f'{name}.py').write_text(text)

    def test_a_worker_can_lack_the_library_of_a_setting(self):
        self.install('matplotlib', 'class Cycler: pass\nrcParamsDefault, rcParams = {}, {"cycle": Cycler()}')
        self.run_program(
            'import decimal, matplotlib; decimal.getcontext().prec = 3; send(lambda: decimal.Decimal(1) / 3)'
        )
        Path('site-packages/matplotlib.py').unlink()
        self.assertEqual(self.run_program(WORKER.format(is_workspace_job=False)), '0.333 None')

    def test_the_scalars_in_the_objects_of_a_package_arrive_or_warn(self):
        self.install('pkg', PACKAGE)
        self.run_program(
            'import pkg; pkg.conf.flag = pkg.backend.exact = True\nsend(lambda: (pkg.conf.flag, pkg.backend.exact))'
        )
        self.assertEqual(self.run_program(WORKER.format(is_workspace_job=True)), '(True, True) None')
        self.assertIn("the node's value of pkg.conf.flag", self.run_program(WORKER.format(is_workspace_job=False)))


class RecordsTest(unittest.TestCase):
    def setUp(self):
        self.handler = mock.Mock(level=0)
        logging.getLogger('calls').addHandler(self.handler)
        self.addCleanup(logging.getLogger('calls').removeHandler, self.handler)

    def create_outcome(self, records):
        for _ in range(records):
            reports.add_record(('calls', {'name': 'calls', 'levelno': logging.ERROR}))
        with mock.patch.object(reports, '_watch_streams'):
            return reports.take_report(job.encode_error, job.encode_result) + job.encode_result(1)

    def test_the_records_of_a_call_are_bounded(self):
        with mock.patch.object(reports, 'RECORDS_MAX', 2), self.assertWarnsRegex(DasWarning, '3 were dropped'):
            outcomes.decode_outcome(self.create_outcome(5), mock.Mock())
        self.assertEqual(self.handler.handle.call_count, 2)
