# @tier fast
"""The environment variables that a sandbox gets, and the names of the others."""

import os

from support import ClientTest

from das_node._client.jobs.sandbox import Sandbox
from das_node._client.jobs.sent_variables import WITHHELD, describe_withheld, select_all, select_values

SHELL = {'PATH': '/bin', 'TERM': 'xterm', 'PWD': '/', 'SSH_AUTH_SOCK': '/agent', 'DAS_URL': 'http://a', 'CI': '1'}


class SentVariables(ClientTest):
    def test_only_the_omitted_variables_of_the_application_are_withheld(self):
        file = self.folder / '.env'
        file.write_text('export IN_FILE=1\n')
        names = [*SHELL, 'DRY_RUN', 'SENT', 'REFUSED', 'IN_FILE', 'DEBUG', 'POD_IP', 'BASH_FUNC_a b%%']
        withheld = describe_withheld(names, {'SENT': '1', 'REFUSED': None}, [file])
        self.assertEqual(withheld, {WITHHELD: '?DEBUG DRY_RUN ?POD_IP'})

    def test_the_services_of_a_large_namespace_do_not_exceed_the_limit(self):
        names = ['DRY_RUN', *(f'SERVICE_{number}_PORT_80_TCP_ADDR' for number in range(2500))]
        self.assertEqual(describe_withheld(names, {}, []), {WITHHELD: 'DRY_RUN'})

    def test_all_sends_neither_the_machine_nor_a_token(self):
        own = {'STAGE': 'production', 'DB_PASSWORD': 'swordfish', 'URL': 'postgres://db'}
        variables = {**SHELL, **own, 'POD_IP': '10.0.0.1', 'HEADER': 'Bearer t0ken', 'a.b': '1'}
        env = select_all(variables, 't0ken')
        self.assertEqual(select_values(env), {**own, 'DAS_UNMASKED_VARIABLES': 'STAGE'})
        self.assertEqual(describe_withheld(variables, env, []), {WITHHELD: 'HEADER a.b'})

    def test_a_new_name_needs_new_workers_but_a_new_value_does_not(self):
        sandbox = Sandbox(None, {}, [], ())
        first = sandbox.capture()
        os.environ['HOME'] = '/'
        self.assertIs(sandbox.capture(), first)
        os.environ['DRY_RUN'] = 'true'
        self.assertNotEqual(sandbox.capture(), first)
