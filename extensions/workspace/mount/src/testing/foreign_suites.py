"""Runs the test of CPython or the stressor of stress-ng that each line of descriptor 3 names, and replies with its
outcome. The reply to the name of a suite lists its tests."""

import json
import os
import re
import subprocess
import tempfile
import unittest
from collections.abc import Iterator

MODULES = 'os posix shutil tempfile fileio glob fcntl mmap stat filecmp pathlib.PosixPathTest'
# These tests take most of the time. They are about processes, terminals and sockets, or repeat one call.
OMITTED = re.compile('Spawn|Exec|Fork|Pid|Random|Sendfile|Environ|Termsize|Win32|Weaklinking|many_open_files')
STRESSORS = """access chattr chmod chown copy-file dentry dir dirdeep dirmany fallocate fcntl fiemap file-ioctl flock
fsize hdd lease lockf lockofd mknod open readahead rename seek sendfile sync-file touch utime xattr"""
SIZES = """--dentries 64 --dir-dirs 64 --dirdeep-inodes 64 --fallocate-bytes 1M --fiemap-bytes 2M --hdd-bytes 1M
--copy-file-bytes 128M --open-max 64 --readahead-bytes 1M --seek-size 1M --sendfile-size 1M --sync-file-bytes 1M"""


def list_tests(suite: unittest.TestSuite) -> Iterator[str]:
    for test in suite:
        yield from list_tests(test) if isinstance(test, unittest.TestSuite) else [test.id()]


def run_test(name: str) -> str:
    result = unittest.TestResult()
    unittest.defaultTestLoader.loadTestsFromName(name).run(result)
    problems = [text.splitlines()[-1] for _, text in result.errors + result.failures]
    return 'failed: ' + problems[0] if problems else 'skipped' if result.skipped else 'passed'


def run_stressor(name: str) -> str:
    words = ['stress-ng', '--verify', '--no-rand-seed', '--' + name, '1', '--%s-ops' % name, '4', *SIZES.split()]
    ended = subprocess.run(words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    if 'skipping' in ended.stdout:
        return 'skipped'
    return 'failed: ' + ended.stdout if ended.returncode or 'fail:' in ended.stdout else 'passed'


def answer(name: str) -> object:
    if name == 'CPython':
        suite = unittest.defaultTestLoader.loadTestsFromNames(['test.test_' + one for one in MODULES.split()])
        return [test for test in list_tests(suite) if not OMITTED.search(test)]
    if name == 'stress-ng':
        return STRESSORS.split()
    return run_test(name) if '.' in name else run_stressor(name)


os.umask(0o022)
tempfile.tempdir = folder = os.getcwd()
for line in open(3, closefd=False):
    os.write(3, b'@%s\n' % json.dumps(answer(line.strip())).encode())
    os.chdir(folder)
