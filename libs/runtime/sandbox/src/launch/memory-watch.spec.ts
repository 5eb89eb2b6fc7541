// @tier ci
// @needs system-python
import { execFile } from 'node:child_process';
import { dirname } from 'node:path';
import { promisify } from 'node:util';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { reaperPath } from './program-files.js';

/** `start` forks a worker that fills memory and calls `act`. `check` prints the kills of each worker after one check. */
const prelude = `
import os, signal, sys
sys.path.insert(0, sys.argv[1])
from memory_watch import MemoryWatch
workers = []
def start(mib, act=lambda: None):
    ready, told = os.pipe()
    workers.append(os.fork())
    if workers[-1] == 0:
        os.setsid()
        held = b'x' * (mib << 20)
        act()
        os.close(told)
        signal.pause()
    os.close(told)
    return ready
def check(limit_mib, total_mib, idle_mib=0):
    watch = MemoryWatch()
    watch.idle_bytes = idle_mib << 20
    try:
        for pid in workers: watch.limit(pid, {'memoryBytes': limit_mib << 20, 'total': {'memoryBytes': total_mib << 20}})
        watch.check()
        print([watch.kills[pid] for pid in workers])
    finally:
        for pid in workers: os.killpg(pid, 9), os.waitpid(pid, 0)
`;
const twoWorkers = 'os.read(start(20), 1); os.read(start(60), 1)';
/** The child opens two named pipes before its exec. Nobody opens the other end of the second one. */
const inVfork = `os.mkfifo('a'), os.mkfifo('b')
opens = [(os.POSIX_SPAWN_OPEN, 9, name, os.O_RDONLY, 0) for name in 'ab']
start(60, lambda: os.posix_spawn('/bin/true', ['true'], {}, file_actions=opens))
open('a', 'w')`;

it.each([
  ['kills only the worker above its limit', `${twoWorkers}; check(30, 50)`, [0, 1]],
  ['kills the largest worker if all together exceed the total', `${twoWorkers}; check(70, 50)`, [0, 1]],
  ['kills no worker for the memory of an idle one', `${twoWorkers}; check(70, 50, 40)`, [0, 0]],
  ['counts pages once that forks share', 'os.read(start(60, lambda: (os.fork(), os.fork())), 1); check(70, 70)', [0]],
  ['counts a worker once while it starts a program', `${inVfork}; check(70, 70)`, [0]],
])('the memory watch %s', async (_, program, kills) => {
  needs('python');
  const args = ['-I', '-B', '-c', prelude + program, dirname(reaperPath)];
  const { stdout } = await promisify(execFile)('/usr/bin/python3', args, { cwd: createTestFolder() });
  expect(JSON.parse(stdout)).toEqual(kills);
});
