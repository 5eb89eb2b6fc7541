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
TENANTS = """
from contextvars import ContextVar
create = lambda: ContextVar('tenant', default='public')
tenant = create()
class Scope:
    shared = create()
    def __init__(self): self.own = create()
scope, by_name = Scope(), {'schema': create()}
def close_over(variable): return lambda: variable
get_hidden = close_over(create())
list_hidden = lambda: [Scope.shared, scope.own, by_name['schema'], get_hidden()]
def enter(name):
    for variable in (tenant, *list_hidden()): variable.set(name)
def read_hidden(): return [variable.get() for variable in list_hidden()]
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

    def test_the_scalars_in_the_objects_of_a_package_arrive(self):
        self.install('pkg', PACKAGE)
        self.run_program(
            'import pkg; pkg.conf.flag = pkg.backend.exact = True\nsend(lambda: (pkg.conf.flag, pkg.backend.exact))'
        )
        for is_workspace_job in (True, False):
            self.assertEqual(self.run_program(WORKER.format(is_workspace_job=is_workspace_job)), '(True, True) None')

    def test_a_sandbox_keeps_the_constants_that_describe_its_machine(self):
        self.install('pkg', 'import os\nDATA = os.path.join(os.path.dirname(__file__), "data")')
        self.run_program(
            'import os, pkg; os.linesep, pkg.DATA = "\\r\\n", "/Users/ann/data"\n'
            'send(lambda: (len(os.linesep), pkg.DATA.endswith("site-packages/data")))'
        )
        self.assertEqual(self.run_program(WORKER.format(is_workspace_job=False)), '(1, True) None')

    def test_a_call_fails_without_the_settings_of_a_library_unless_it_has_an_initializer(self):
        worker = WORKER.format(is_workspace_job=True)
        unloadable = 'class Cycler: pass\nrcParamsDefault, rcParams = {}, {"cycle": Cycler()}'
        for library in ('another_interface = True', unloadable):
            self.install('matplotlib', library)
            self.run_program('import matplotlib; send(lambda: 1)')
            self.install('matplotlib', '')
            self.assertRegex(
                self.run_program(worker), '^None calls cannot get your settings of matplotlib.*initializer'
            )
            self.assertEqual(self.run_program(f'job.namespace.has_initializer = True{worker}'), '1 None')

    def test_a_call_keeps_no_earlier_value_of_a_global_variable_that_cannot_travel(self):
        for name in ('rows', 'input'):
            self.run_program(
                f'import os\n{name} = iter([1, 2])\nread = lambda: next({name})\nsend(read); os.rename("item", "first")\n'
                f'{name} = (row for row in [7])\nsend(read)'
            )
            worker = 'job.run_call(open("first").read())' + WORKER.format(is_workspace_job=True)
            printed = self.run_program(f'exec({worker!r}, {{**globals()}})')
            self.assertRegex(printed, f'^None .*{name}.*cannot pickle.*initializer')

    def test_a_call_has_the_context_variables_of_its_caller_and_leaves_none_behind(self):
        Path('tenants.py').write_text(TENANTS)
        self.run_program(
            'import contextvars, os, tenants\nfrom tenants import tenant\n'
            'def read(): return tenant.get(), *tenants.read_hidden()\n'
            'def serve(name):\n tenants.enter(name); send(read); os.rename("item", name)\n'
            'for name in "ab": contextvars.copy_context().run(serve, name)\n'
            'send(read)'
        )
        worker = WORKER.replace("'item'", 'name').replace('print(', 'for name in ("a", "b", "item", "a"): print(')
        printed = self.run_program(f'exec({worker.format(is_workspace_job=True)!r}, {{**globals()}})')
        self.assertEqual(printed.splitlines(), [f'{(name,) * 5} None' for name in ('a', 'b', 'public', 'a')])

    def test_a_context_variable_that_cannot_travel_fails_only_the_calls_that_use_it(self):
        Path('tenants.py').write_text(TENANTS)
        for result, expected in (('1', '^1 None$'), ('str(tenants.tenant.get())', '^None .*tenants.tenant.*pickle')):
            self.run_program(f'import tenants; tenants.tenant.set(n for n in [1]); send(lambda: {result})')
            self.assertRegex(self.run_program(WORKER.format(is_workspace_job=True)), expected)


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
