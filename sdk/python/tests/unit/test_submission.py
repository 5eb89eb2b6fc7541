# @tier fast
"""The options, headers and files of a submission."""

import shutil
import sys
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

from support import ClientTest

from das_node import Cluster, DasWarning, Executor
from das_node._client.jobs.options import parse_size, to_job_options
from das_node._client.jobs.sandbox import Sandbox
from das_node._client.jobs.submission import get_trace_headers
from das_node._transfer.modules import Project


class Submission(ClientTest):
    def test_options(self):
        given = {'memory': '1.5G', 'cpu_time': 0.001, 'read': '/a/../b', 'labels': {'gpu': 'yes'}, 'name': None}
        limits = {'cpuMs': 1, 'memoryBytes': 3 * 2**29}
        self.assertEqual(to_job_options(given), {'limits': limits, 'read': ['/b'], 'placement': {'gpu': ['yes']}})
        with self.assertRaisesRegex(ValueError, '2G'):
            parse_size('much')

    def test_an_unknown_keyword_is_refused_before_any_request(self):
        for create in (Cluster, Executor):
            with self.assertRaisesRegex(TypeError, "'retry_dely'; did you mean 'retry_delay'"):
                create(retry_dely=1)

    def test_the_active_span_becomes_a_header(self):
        self.assertEqual(get_trace_headers(), {})
        context = SimpleNamespace(is_valid=True, trace_id=10, span_id=11, trace_flags=1)
        span = SimpleNamespace(get_span_context=lambda: context)
        with mock.patch.dict(sys.modules, {'opentelemetry.trace': SimpleNamespace(get_current_span=lambda: span)}):
            self.assertEqual(get_trace_headers(), {'traceparent': f'00-{"a":0>32}-{"b":0>16}-01'})

    def test_a_named_folder_is_sent_with_its_data_but_without_hidden_files(self):
        (self.folder / 'extra').mkdir()
        for name in ('code.py', 'table.csv', '.env'):
            (self.folder / 'extra' / name).write_text('')
        files = Sandbox(None, {}, [], [self.folder / 'extra']).get_bundle([]).files
        self.assertEqual([name for name in files if name.startswith('extra')], ['extra/code.py', 'extra/table.csv'])

    def test_a_sandbox_gets_an_environment_file_only_if_it_is_named(self):
        folder = self.folder / 'below/conf'
        folder.mkdir()
        for name in ('example.env', 'prod.env', 'prod.env.bak', '.env'):
            (folder / name).write_text('REDIS_URL=redis://:pw@cache')
        (folder / 'link.txt').symlink_to('.env')
        (folder / 'target.txt').write_text('')
        (folder / '.env.local').symlink_to('target.txt')
        private = [folder / name for name in ('link.txt', 'prod.env', 'prod.env.bak', 'target.txt')]
        with self.assertRaisesRegex(ValueError, f'would get {", ".join(map(str, private))}, which'):
            Sandbox(None, {}, [folder], ()).get_bundle([])
        self.assertIn('conf/prod.env', Sandbox(None, {}, [folder, *private], ()).get_bundle([]).files)

    def test_a_private_file_of_a_package_is_sent_only_if_it_is_named(self):
        package = self.folder / 'below/shop'
        package.mkdir()
        (package / 'prices.py').write_text('TOKEN = os.environ["TOKEN"]')
        (package / 'model.json').write_text('{"eos_token": "</s>", "password": null}')
        key = f'KEY = """-----BEGIN PRIVATE KEY-----\n{"A" * 64}"""'
        for name, text, mode in (
            ('keys.py', key, 0o644),
            ('local.py', '', 0o600),
            ('db.yaml', 'db:\n  password: hunter2', 0o644),
            ('db.ini', 'url = postgres://ada:hunter2@db', 0o644),
            ('credentials.json', '{}', 0o644),
        ):
            file = package / name
            file.write_text(text)
            file.chmod(mode)
            with self.subTest(name):
                with self.assertRaisesRegex(ValueError, f'would get {file}, which can contain secrets'):
                    Sandbox(None, {}, [], [package]).get_bundle([])
                self.assertIn(f'shop/{name}', Sandbox(None, {}, [file], [package]).get_bundle([]).files)
                outside = Project([package], lambda files: (b'', dict.fromkeys(files, b''))).get_bundle([]).files
                self.assertEqual(sorted(n for n in outside if 'shop/' in n), ['shop/model.json', 'shop/prices.py'])
            file.unlink()

    def test_a_missing_variable_causes_a_warning(self):
        with self.assertWarnsRegex(DasWarning, 'env= names UNSET, but'):
            self.assertEqual(to_job_options({'env': ['UNSET']}), {'env': {}})

    def test_an_archive_with_an_environment_file_is_refused(self):
        (self.folder / 'app').mkdir()
        (self.folder / 'app/.env').write_text('')
        for form in ('zip', 'gztar'):
            archive = Path(shutil.make_archive(str(self.folder / 'archive'), form, self.folder / 'app'))
            with self.subTest(form), self.assertRaisesRegex(ValueError, 'contains the environment file'):
                Sandbox(None, {}, [], ()).submit_script({}, archive, None, [])

    def test_an_included_file_keeps_its_path_in_a_sandbox(self):
        file = self.folder / 'below/data/table.csv'
        file.parent.mkdir()
        file.write_text('')
        self.assertIn('data/table.csv', Sandbox(None, {}, [file], ()).get_bundle([]).files)
        with self.assertRaisesRegex(ValueError, 'outside'):
            Sandbox(None, {}, [self.home], ()).get_bundle([])
