# @tier ci
"""The manifests, requests and warnings of workspace jobs, with a server that only records what it gets."""

import json
import os
import shutil
import sys
import threading
import unittest
import warnings
from concurrent.futures import Future
from hashlib import sha256
from pathlib import Path
from unittest import mock
from urllib.parse import parse_qs

from support import ClientTest, Handler

from das_node import Cluster, DasWarning, Refused, WorkspaceUnavailable
from das_node._client.jobs.manifests import _writers
from das_node._client.jobs.process_context import read_process_context

PATIENCE = 30
SECRET = os.urandom(8).hex()
# The real command writes the manifests.
DAS = f'#!/bin/sh\nexec "{shutil.which("node")}" "{Path(__file__).resolve().parents[4]}/dist/das.js" "$@"\n'


class FakeCluster(Handler):
    """Accepts every job. A session fails after its first call, because no node can run it."""

    def do_GET(self):
        test, path = self.test, self.path.partition('?')[0]
        if path.endswith('/results'):
            test.appended.wait()
            error = {'code': 'WORKSPACE_UNAVAILABLE', 'message': 'lab-2 is another machine'}
            return self.reply(json.dumps({'end': {'state': 'failed', 'error': error}}) + '\n')
        if path.endswith('/events'):
            return self.reply('id: 1\nevent: note\ndata: {"event":"note","message":"lab-2 cannot run this job"}\n\n')
        if path == '/v1/jobs':
            [folder] = parse_qs(self.path.partition('?')[2])['folder']
            own = [test.view for _, _, body, _ in test.posts if f'"folder": {json.dumps(folder)}'.encode() in body]
            return self.reply(json.dumps({'jobs': own}))
        replies = {
            '/v1/jobs/last': {**test.view, 'id': 'j-9'},
            '/v1/nodes': {'nodes': [{'name': 'a', 'state': 'alive', 'slots': 1}]},
            '/v1/job-defaults': {'sandbox': test.policy, 'user': 'ann', 'cluster': 'the-cluster'},
            '/v1/jobs/j-1': {**test.view, **test.later_view},
        }
        return self.reply(json.dumps(replies[path])) if path in replies else self.refuse(404, 'CODE_NOT_FOUND')

    def do_POST(self):
        test, body = self.test, self.rfile.read(int(self.headers['Content-Length'] or 0))
        if self.path.endswith('/workspace'):
            return self.refuse(403, 'SCOPE_MISSING')
        if self.path.partition('?')[0].endswith('/cancel'):
            test.cancelled.append(self.path.split('/')[3])
            test.later_view.setdefault('state', test.state_after_cancel)
            return self.reply(json.dumps({**test.view, **test.later_view}))
        manifests = [json.loads(path.read_text()) for path in test.list_manifests()]
        test.posts.append((self.path, self.headers, body, manifests))
        if '/items' in self.path:
            test.appended.set()
        if test.refusal:
            return self.refuse(400, test.refusal)
        if key := self.headers['Das-Workspace-Key']:
            test.view['workspace'] = sha256(key.encode()).hexdigest()
        return self.reply(json.dumps(test.view))

    def refuse(self, status, code):
        self.reply(json.dumps({'type': 't', 'title': 't', 'status': status, 'code': code, 'detail': 'refused'}), status)


@unittest.skipUnless(sys.platform == 'linux', 'only Linux runs workspace jobs')
class WorkspaceMode(ClientTest):
    def setUp(self):
        super().setUp()
        os.environ['TOKEN'] = SECRET
        self.policy, self.refusal, self.posts, self.appended = False, None, [], threading.Event()
        self.view = {'id': 'j-1', 'name': 'job', 'state': 'running', 'items': {'failed': 0}}
        # The fields that have changed after the submission.
        self.later_view = {}
        self.cancelled, self.state_after_cancel = [], 'cancelled'
        self.url = self.serve(type('Server', (FakeCluster,), {'test': self}))
        self.manifests = self.folder / '.local/state/das/workspaces'
        self.script = self.folder / 'job.py'
        self.script.write_text('def main(params): return "ä"', encoding='utf-8')
        self.install_das(DAS)
        catcher = warnings.catch_warnings(record=True)
        self.warnings = catcher.__enter__()
        self.addCleanup(catcher.__exit__, None, None, None)
        warnings.simplefilter('always', DasWarning)
        self.addCleanup(self.end_writers)

    def end_writers(self):
        self.later_view['state'] = 'cancelled'
        _writers.leave()

    def list_manifests(self):
        return list(self.manifests.glob('[0-9a-f]' * 64))

    def test_last_is_the_newest_job_of_the_current_folder_or_else_of_all(self):
        for sandbox in (False, True):
            cluster, folder = Cluster(self.url, sandbox=sandbox), self.folder / f'ä & {sandbox}'
            folder.mkdir()
            os.chdir(folder)
            self.assertEqual(cluster.job('last').id, 'j-9')
            cluster.run(self.script)
            self.assertEqual(cluster.job('last').id, 'j-1')

    def test_a_script_has_a_private_manifest_before_it_is_submitted(self):
        self.addCleanup(os.umask, os.umask(0o027))
        Cluster(self.url, env={'MORE': '1'}, include=['data']).run(self.script, params={'n': 2})
        [(_, headers, _, [manifest])], [file] = self.posts, self.list_manifests()
        self.assertEqual((manifest['key'], file.name), (headers['Das-Workspace-Key'], self.view['workspace']))
        self.assertEqual(json.loads(file.read_text()), {**manifest, 'job': 'j-1'})
        self.assertEqual([path.stat().st_mode & 0o777 for path in (file, self.manifests)], [0o600, 0o700])
        digest = sha256(self.script.read_bytes()).hexdigest()
        expected = {
            'cluster': 'the-cluster',
            'code': {'language': 'python', 'filename': 'job.py', 'digest': digest},
            'codeFolder': str(self.folder),
            'folder': os.getcwd(),
            'grants': {'include': [os.path.abspath('data')], 'variables': ['MORE'], 'hasOnlyNamedVariables': True},
            'interpreter': sys.executable,
            'params': {'n': 2},
            'umask': 0o027,
            'variables': {**os.environ, 'MORE': '1'},
        }
        self.assertEqual({name: manifest[name] for name in expected}, expected)

    def test_the_items_that_can_lead_out_of_the_project_are_stored_with_the_manifest(self):
        os.symlink(self.folder, 'link')
        leaving = ['../job.py', str(self.script)]
        items = ['plain', 'https://host/a', 1, 'link', 'link/new.txt', leaving[0], {'path': leaving[1]}]
        Cluster(self.url).run(self.script, items=items)
        lines = (self.manifests / 'ended' / f'{self.view["workspace"]}.grants/items').read_text().split()
        self.assertEqual(list(map(json.loads, lines)), leaving)

    def test_the_end_of_a_job_leaves_a_note_without_key_and_variables(self):
        job = Cluster(self.url).run(self.script)
        self.view['state'] = 'succeeded'
        job.wait()
        note = json.loads((self.manifests / 'ended' / self.view['workspace']).read_text())
        fields = {'cluster', 'user', 'job', 'folder', 'codeFolder', 'code', 'codeAt', 'params', 'grants', 'environment'}
        self.assertEqual(set(note), fields)
        self.assertEqual(self.list_manifests(), [])

    def leave_job(self):
        Cluster(self.url).run(self.script)
        [writer] = _writers._all.values()
        _writers.leave()
        self.assertEqual((writer._process.wait(PATIENCE), self.cancelled), (0, ['j-1']))

    def test_the_end_of_the_program_cancels_its_job_and_leaves_a_note(self):
        self.leave_job()
        self.assertEqual(self.list_manifests(), [])
        self.assertTrue((self.manifests / 'ended' / self.view['workspace']).exists())

    def test_a_job_that_does_not_end_in_time_keeps_its_manifest_for_the_next_das(self):
        self.state_after_cancel = 'running'
        self.leave_job()
        self.assertEqual(len(self.list_manifests()), 1)

    def test_a_killed_program_leaves_no_manifest_of_a_session(self):
        Cluster(self.url).submit(abs, 1).exception()
        [writer] = _writers._all.values()
        writer.ask('create', fields=self.posts[0][3][0], isSession=True)
        self.assertTrue(self.list_manifests())
        writer._requests.close()
        writer._process.wait(PATIENCE)
        self.assertEqual(self.list_manifests(), [])

    def test_ctrl_c_during_the_write_of_a_manifest_leaves_none(self):
        Cluster(self.url).submit(abs, 1).exception()
        [writer], fields = _writers._all.values(), self.posts[0][3][0]
        # The program does not wait for these replies.
        with mock.patch.object(Future, 'result', side_effect=KeyboardInterrupt):
            for is_session in (True, False):
                self.assertRaises(KeyboardInterrupt, writer.ask, 'create', fields=fields, isSession=is_session)
        _writers.leave()
        self.assertEqual(writer._process.wait(PATIENCE), 0)
        self.assertEqual(self.list_manifests(), [])

    def test_a_later_submission_ends_a_manifest_that_was_missed(self):
        Cluster(self.url).run(self.script)
        [missed] = self.list_manifests()
        os.utime(missed, (0, 0))
        self.view['state'] = 'failed'
        Cluster(self.url).run(self.script)
        self.assertFalse(missed.exists())

    def test_a_refused_submission_leaves_no_manifest(self):
        for self.refusal, kind in (('SCRIPT_SYNTAX', Refused), ('WORKSPACE_UNAVAILABLE', WorkspaceUnavailable)):
            with self.assertRaises(kind):
                Cluster(self.url).run(self.script)
        self.assertEqual(self.list_manifests(), [])

    def test_a_session_sends_its_key_but_no_variable_and_leaves_no_manifest(self):
        with Cluster(self.url, env={'GIVEN': SECRET}) as cluster:
            error = cluster.submit(abs, 1).exception()
            cluster.run(self.script)
        self.assertIsInstance(error, WorkspaceUnavailable)
        self.assertRegex(str(error), 'lab-2 is another machine.*sandbox=True')
        self.assertIn('/items', self.posts[1][0])
        for path, headers, body, manifests in self.posts:
            self.assertIn(headers['Das-Workspace-Key'], [manifest['key'] for manifest in manifests])
            self.assertNotIn(SECRET.encode(), f'{path}{headers}'.encode() + body)
        self.assertEqual(
            [json.loads(path.read_text())['code']['filename'] for path in self.list_manifests()], ['job.py']
        )

    def test_each_note_is_one_warning(self):
        self.view.update(notes=['about the submission'], state='succeeded')
        with Cluster(self.url) as cluster:
            cluster.submit(abs, 1).exception()
        self.assertEqual(self.list_warnings(), ['about the submission', 'lab-2 cannot run this job'])
        other = Cluster(self.url)
        for _ in range(2):
            other.run(self.script).wait()
        self.assertEqual(self.list_warnings(), ['about the submission', 'lab-2 cannot run this job'] * 2)

    def list_warnings(self):
        return [str(warning.message) for warning in self.warnings if warning.category is DasWarning]

    def test_the_keyword_overrides_the_policy_and_other_systems_use_a_sandbox(self):
        def is_workspace_job(**keywords):
            Cluster(self.url, **keywords).run(self.script)
            return 'Das-Workspace-Key' in self.posts[-1][1]

        self.assertEqual([is_workspace_job(), is_workspace_job(sandbox=True)], [True, False])
        with mock.patch.object(sys, 'platform', 'darwin'):
            self.assertFalse(is_workspace_job())
            self.assertRaisesRegex(ValueError, 'needs Linux', is_workspace_job, sandbox=False)
        self.policy = True
        self.assertEqual([is_workspace_job(), is_workspace_job(sandbox=False)], [False, True])
        self.policy = False
        self.script.write_bytes(b'PK\x05\x06')
        self.assertFalse(is_workspace_job())

    def test_the_keywords_of_a_sandbox_are_refused(self):
        for name, value in {'modules': (), 'venv': 'venv', 'network': False}.items():
            with self.assertRaisesRegex(ValueError, f'{name}= needs sandbox=True'):
                Cluster(self.url, **{name: value})

    def test_each_change_of_the_process_context_is_noticed(self):
        known = read_process_context()
        self.assertIs(read_process_context(known), known)
        changes = [mock.patch.dict(os.environ, TOKEN='other'), mock.patch.object(sys, 'executable', '/other')]
        for change in changes:
            with change:
                self.assertNotEqual(read_process_context(known), known)
        sys.path.append('more')
        self.addCleanup(sys.path.remove, 'more')
        self.assertNotEqual(before := read_process_context(known), known)
        os.chdir(self.folder)
        self.assertNotEqual(read_process_context(before), before)
