// @tier ci
// @needs system-python
import { execFile } from 'node:child_process';
import { dirname } from 'node:path';
import { promisify } from 'node:util';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { reaperPath } from './program-files.js';

const run = promisify(execFile);
const hangsMs = 20_000;

/**
 * The Python code that all tests of this file start with. It uses ordinary folders instead of cgroups, so the tests check only the lock
 * files and the reported reasons.
 */
const prelude = `
import fcntl, json, os, sys
sys.path.insert(0, sys.argv[1])
import cgroups, cgroup, file_locks
base, locks = os.path.join(sys.argv[2], 'base'), os.path.join(sys.argv[2], 'locks')
os.mkdir(base), os.mkdir(locks)
cgroup.ALONE_S = 0.05
kind = cgroup.UnifiedGroup
cgroups.hierarchies = lambda: [(kind, base, ['memory', 'pids'])]
at = os.stat(base)
lock = os.path.join(locks, 'das-groups-%d-%d.lock' % (at.st_dev, at.st_ino))
limits = {'memoryBytes': 1, 'processes': 1}
def report(*values): print(json.dumps(values))
`;
const whole = { cgroupLimits: ['memory', 'processes'], reason: [] };

describe('without cgroups', () => {
  needs('python');
  let folder: string;
  beforeEach(() => {
    folder = createTestFolder();
  });
  const runProgram = async (program: string): Promise<unknown> => {
    const args = ['-I', '-B', '-c', prelude + program, dirname(reaperPath), folder];
    const { stdout } = await run('/usr/bin/python3', args, { timeout: hangsMs });
    return JSON.parse(stdout) as unknown;
  };

  it('a lock on their folder, which any user may take, delays no executor', async () => {
    const program = `
fcntl.flock(os.open(base, os.O_RDONLY), fcntl.LOCK_EX)
groups = cgroups.find(locks)
modes = [oct(os.stat(os.path.join(locks, name)).st_mode & 0o777) for name in os.listdir(locks)]
groups.close()
report(groups.bound(), modes, os.listdir(locks))`;
    expect(await runProgram(program)).toEqual([whole, [], []]);
  });

  it('a lock file is accessible only for its own user, and is deleted after use', async () => {
    const program = `
with file_locks.held(lock, 1):
    mode = os.stat(lock).st_mode & 0o777
    second = file_locks.hold(lock)
report(mode, second, os.listdir(locks))`;
    expect(await runProgram(program)).toEqual([0o600, null, []]);
  });

  it.each([
    ['held for too long', 'handle = file_locks.hold(lock)', 'another process has held the lock for too long'],
    ['one that others may open', "open(lock, 'w').close(); os.chmod(lock, 0o644)", 'another user could hold the lock'],
    ['a link', "os.symlink('/dev/null', lock)", 'Too many levels of symbolic links'],
  ])('an unusable lock disables cgroups, and the reason is reported once: %s', async (_, make, reason) => {
    const program = `
${make}
groups = cgroups.find(locks)
report(groups.bound(), groups.bound()['reason'], os.listdir(base))
groups.close()`;
    expect(await runProgram(program)).toEqual([
      {
        cgroupLimits: [],
        reason: [expect.stringMatching(new RegExp(`^memory and processes: ${reason} \\(.*\\.lock\\)$`))],
      },
      [],
      [],
    ]);
  });

  it('a lock file of another user is not used', async () => {
    const program = `
file_locks.os.geteuid = lambda: os.getuid() + 1
groups = cgroups.find(locks)
report(groups.bound())`;
    expect(await runProgram(program)).toEqual([
      { cgroupLimits: [], reason: [expect.stringContaining('another user could hold the lock')] },
    ]);
  });

  it('the first worker that cannot be added to its cgroup is reported, and no resource counts as limited afterwards', async () => {
    const program = `
kind = cgroup.Group
groups = cgroups.find(locks)
before = groups.bound()
for name in os.listdir(base): os.rmdir(os.path.join(base, name))
report(before, groups.add(4000001, limits), groups.bound(), groups.add(4000002, limits), groups.bound()['reason'])`;
    const reason = expect.stringMatching(
      /^memory and processes: No such file or directory .*, since a worker could not be added to its cgroup/,
    );
    expect(await runProgram(program)).toEqual([whole, true, { cgroupLimits: [], reason: [reason] }, false, []]);
  });

  it('an exited worker is not reported', async () => {
    const program = `
kind = cgroup.Group
groups = cgroups.find(locks)
def gone(*_): raise ProcessLookupError(3, 'No such process')
cgroups.write = gone
report(groups.add(4000001, limits), groups.bound())`;
    expect(await runProgram(program)).toEqual([false, whole]);
  });
});
