# @tier fast
"""Records in shared memory: their limits, and who can reach them."""

import errno
import os
import pickle
import sys
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest import mock

from das_node import Refused
from das_node._client.pools.inbox import Inbox
from das_node._transfer import arena, shared_arrays, shared_memory, wire
from das_node._transfer.arena import append_record
from das_node._worker import job

DATA = os.urandom(100_000)


@unittest.skipUnless(sys.platform == 'linux', 'only Linux has this shared memory')
class ArenaTest(unittest.TestCase):
    def setUp(self):
        self.inbox = Inbox(mock.Mock(is_workspace_job=True))
        self.addCleanup(self.inbox.close)
        self.name = self.inbox.params['inbox']
        self.file = int(self.name.split('.')[1])

    def append(self, data=DATA):
        reference = append_record(self.name, data)
        return reference and f'#{reference}'

    def test_simultaneous_writers_keep_their_records_and_loading_frees_them(self):
        values = [os.urandom(size) for size in range(4_000, 4_200)]
        with ThreadPoolExecutor(8) as threads:
            names = list(threads.map(self.append, values))
        self.assertEqual(list(map(self.inbox.load, names)), values)
        self.assertEqual(os.fstat(self.file).st_blocks, 0)

    def test_a_worker_tries_the_inbox_again_only_after_a_temporary_error(self):
        self.addCleanup(job._probe_inbox.cache_clear)
        for code, is_found_later in ((errno.EMFILE, True), (errno.ENOENT, False)):
            job._probe_inbox.cache_clear()
            with self.subTest(code), mock.patch.object(job, 'worker', mock.Mock(params=self.inbox.params)):
                with mock.patch.object(job, 'open_file', side_effect=OSError(code, 'failed')):
                    self.assertFalse(job._has_inbox())
                self.assertEqual(job._has_inbox(), is_found_later)

    def test_a_full_arena_accepts_a_record_after_one_is_loaded(self):
        with mock.patch.object(arena, 'read_capacity', return_value=150_000):
            first = self.append()
            self.assertIsNone(self.append())
            self.inbox.load(first)
            self.assertEqual(self.inbox.load(self.append()), DATA)

    def test_a_medium_result_stays_in_its_text_if_the_arena_is_full(self):
        worker = mock.Mock(params=self.inbox.params)
        with mock.patch.object(arena, 'read_capacity', return_value=0), mock.patch.object(job, 'worker', worker):
            self.assertEqual(wire.decode(job._share_result(DATA), None), DATA)

    def test_a_result_that_cannot_be_unpickled_frees_its_records(self):
        text = f'{wire.encode_inline(b"?")},{self.append()}'
        self.assertRaises(pickle.UnpicklingError, wire.decode, text, self.inbox.load)
        self.assertEqual(os.fstat(self.file).st_blocks, 0)

    def test_a_huge_argument_is_no_record_because_each_call_would_copy_it(self):
        with mock.patch.object(shared_arrays, 'MAPPED_ARRAYS_MAX', 0):
            arrays = shared_arrays.SharedArrays()
            self.assertIsNotNone(arrays._copy(memoryview(bytes(1_000_000))))
            self.assertIsNone(arrays._copy(memoryview(bytes(9_000_000))))

    def test_the_capacity_follows_the_limit_of_a_container(self):
        with tempfile.TemporaryDirectory() as root, mock.patch.object(shared_memory, 'CGROUP_ROOT', root):
            Path(root, 'memory').mkdir()
            for name in ('memory.max', 'memory/memory.limit_in_bytes'):
                Path(root, name).write_text('8000\n')
            self.assertEqual(shared_memory.read_capacity.__wrapped__(), 1000)

    def test_a_forged_reference_neither_reads_nor_frees_anything(self):
        name = self.append()
        token = name.split('-')[2]
        changed = [name.replace(token, '0' * 32), name.replace('-100000-', '-99-'), name.replace('#', '#' + '9' * 30)]
        for forged in [*changed, '#', f'#{__file__}', f'#{self.name}']:
            self.assertRaises(Refused, self.inbox.load, forged)
        self.assertEqual(self.inbox.load(name), DATA)
        self.assertRaises(Refused, self.inbox.load, name)

    def test_a_reader_notices_that_its_record_was_freed_meanwhile(self):
        name = self.append()
        read = os.preadv
        with mock.patch('os.preadv', lambda *args: self.inbox.sweep([]) or read(*args)):
            self.assertRaises(LookupError, arena.read_record, self.file, name[1:])

    def test_the_result_of_a_duplicate_attempt_is_freed_after_the_last_call(self):
        self.append()
        wanted = self.append()
        self.inbox.sweep(['a call'])
        self.assertEqual(self.inbox.load(wanted), DATA)
        self.inbox.sweep([])
        self.assertEqual(os.fstat(self.file).st_blocks, 0)

    def test_a_late_worker_does_not_write_to_the_next_file_with_the_descriptor(self):
        with tempfile.TemporaryFile() as other:
            os.dup2(other.fileno(), self.file)
            self.assertIsNone(self.append())
            self.assertEqual(other.read(), b'')

    def test_a_worker_does_not_write_to_the_file_of_another_user(self):
        with mock.patch('os.geteuid', return_value=os.geteuid() + 1):
            self.assertIsNone(self.append())

    def test_the_child_of_a_fork_neither_keeps_nor_frees_records(self):
        owned = arena.Arena()
        reference = append_record(owned.name, DATA)
        if (child := os.fork()) == 0:
            try:
                owned.free(reference)
            finally:
                os._exit(os.path.exists(f'/proc/self/fd/{self.file}'))
        self.assertEqual(os.waitpid(child, 0)[1], 0)
        self.assertEqual(owned.read(reference), DATA)
