# @tier fast
"""The start of `das` as the file service, with a relay and a command that only record what they get."""

import json
import os
import queue
import signal
import sys
import threading
import unittest
from unittest import mock

from support import ClientTest, Handler

from das_node._client.api.connection import Connection
from das_node._client.api.discovery import Endpoint
from das_node._client.jobs import file_service
from das_node._client.jobs.file_service import FileService
from das_node._client.jobs.workspace import Proof, find_proof_folder

PATIENCE = 30
# Reports what it has got in a note, and then waits for its end.
COMMAND = f"""#!{sys.executable}
import json, os, signal, sys
ca = open(os.environ['DAS_CA_FILE']).read()
facts = dict(words=sys.argv[1:], token=os.environ['DAS_TOKEN'], ca=ca, leads=os.getsid(0) == os.getpid())
if os.path.exists('broken'):
    sys.exit('it is broken')
print('{{"event":"note","message":%s}}' % json.dumps(json.dumps(facts)), file=sys.stderr, flush=True)
signal.pause()
"""


class Relay(Handler):
    """Has a node that wants a stream at the first poll. Then the job ends."""

    def do_POST(self):
        self.test.polls.put(json.loads(self.rfile.read(int(self.headers['Content-Length']))))
        if self.test.asked.is_set():
            return self.reply(json.dumps({'code': 'JOB_ENDED', 'detail': 'ended'}), 409)
        self.test.asked.set()
        return self.reply(json.dumps({'isWanted': True, 'offers': []}))


@unittest.skipUnless(sys.platform == 'linux', 'only Linux runs jobs in place')
class Start(ClientTest):
    def setUp(self):
        super().setUp()
        self.polls, self.notes, self.asked = queue.Queue(), queue.Queue(), threading.Event()
        self.url = self.serve(type('Server', (Relay,), {'test': self}))
        self.proof = Proof(find_proof_folder(), {}, is_session=False)
        patch = mock.patch.object(file_service, 'show_notes', lambda _, notes: self.notes.put(*notes))
        patch.start()
        self.addCleanup(patch.stop)

    def install_command(self):
        (self.folder / 'das').write_text(COMMAND)
        (self.folder / 'das').chmod(0o700)
        os.environ['PATH'] = str(self.folder)

    def start(self, pause=0):
        patch = mock.patch.object(file_service, 'POLL_PAUSE', pause)
        patch.start()
        self.addCleanup(patch.stop)
        service = FileService(Connection(Endpoint([self.url], 'secret', ca='the CA')), 'j-1', self.proof)
        self.addCleanup(service.stop)
        return service

    def test_the_first_request_starts_das_which_ends_with_the_job(self):
        self.install_command()
        service = self.start()
        words = ['--json', f'--url={self.url}', 'serve-files', 'j-1', self.proof.path.name]
        facts = json.loads(self.notes.get(timeout=PATIENCE))
        self.assertEqual(facts, {'words': words, 'token': 'secret', 'ca': 'the CA', 'leads': True})
        service.stop()
        self.assertEqual(service._process.returncode, -signal.SIGTERM)

    def test_a_failure_of_das_is_a_warning(self):
        self.install_command()
        (self.folder / 'below/broken').touch()
        self.start()
        self.assertRegex(self.notes.get(timeout=PATIENCE), 'it is broken.*das results j-1')

    def test_without_das_a_node_is_refused_at_once(self):
        self.start()
        self.assertEqual(self.notes.get(timeout=PATIENCE), file_service.NO_COMMAND_NOTE)
        polls = [self.polls.get(timeout=PATIENCE) for _ in range(2)]
        self.assertEqual(polls, [{}, {'refusal': file_service.REFUSAL}])

    def test_a_job_that_outlives_the_process_gets_das_before_any_request(self):
        self.install_command()
        service = self.start(pause=PATIENCE)
        service.detach()
        self.assertIsNotNone(service._process)
        self.assertTrue(self.polls.empty())
