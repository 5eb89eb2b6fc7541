// @tier ci
// @needs system-python
import { execFile } from 'node:child_process';
import { accessSync, constants, mkdirSync, readFileSync } from 'node:fs';
import { chown } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { createId } from '@das/platform';
import { needs, needsAbility } from '@das/testing/run';
import { reaperPath } from './program-files.js';

const run = promisify(execFile);
const nonRootUid = 61_234;

/**
 * Returns the folder where cgroups v2 are mounted, and a controller that is available there. Any controller is suitable, because the same
 * rules apply to all. Returns undefined if this process cannot create cgroups.
 */
function findMount(): { point: string; controller: string } | undefined {
  const mount = readFileSync('/proc/self/mounts', 'utf8').match(/^\S+ (\S+) cgroup2 /mu);
  try {
    const point = mount?.[1] ?? '';
    accessSync(join(point, 'cgroup.subtree_control'), constants.W_OK);
    const [controller] = readFileSync(join(point, 'cgroup.controllers'), 'utf8').split(/\s/u);
    return process.getuid?.() !== 0 || controller === undefined || controller === ''
      ? undefined
      : { point, controller };
  } catch {
    return undefined;
  }
}
const found = findMount();

/**
 * Python program: creates the cgroups of two executors in the same base cgroup, and then removes them one after the other. Prints the state
 * after each step. The second executor starts in the cgroup `das-members`, because the first executor has moved all processes there.
 */
const twoExecutors = `
import json, os, sys, tempfile
sys.path.insert(0, sys.argv[1])
from cgroup import UnifiedGroup
from cgroup_files import lines, members
base, controller = sys.argv[2:4]
locks = tempfile.mkdtemp()
at = lambda: [line.split(':')[2] for line in lines('/proc/self/cgroup') if line.startswith('0::')][0].rsplit('/', 1)[1]
first = UnifiedGroup(base, [controller], locks)
first.open()
second = UnifiedGroup(os.path.join(base, 'das-members'), [controller], locks)
second.home += '1'
second.open()
os.mkdir(first.path('worker'))
results = {'at': at(), 'worker': controller in lines(first.path('worker') + '/cgroup.controllers')[0].split()}
os.rmdir(first.path('worker'))
first.close()
results['while one is left'] = at()
second.close()
results['after'] = [at(), sorted(entry.name for entry in os.scandir(base) if entry.is_dir()), lines(base + '/cgroup.subtree_control')]
os.rmdir(locks)
print(json.dumps(results))
`;

/**
 * Python program: tests whether an executor uses the cgroup of a systemd unit, before and after systemd delegates the cgroup to the unit.
 * Prints `true` if the executor uses the cgroup. Otherwise, prints the folders in the cgroup.
 */
const inUnit = `
import json, os, sys, tempfile
sys.path.insert(0, sys.argv[1])
from cgroup import UnifiedGroup
base, controller = sys.argv[2:4]
locks = tempfile.mkdtemp()
def used():
    group = UnifiedGroup(base, [controller], locks)
    try:
        group.open()
    except OSError:
        return [entry.name for entry in os.scandir(base) if entry.is_dir()]
    group.close()
    return True
results = [used()]
os.setxattr(base, 'user.delegate', b'1')
results += [used()]
os.rmdir(locks)
print(json.dumps(results))
`;

describe('cgroups v2', () => {
  needs('python');
  needsAbility('a writable cgroup v2', found !== undefined);
  /** Runs a Python program in a new cgroup that the user `uid` owns, and returns the output of the program. Then deletes the cgroup. */
  const runInGroup = async (program: string, uid: number, ending: string): Promise<unknown> => {
    const { point, controller } = found!;
    const base = join(point, `das-trial-${createId()}${ending}`);
    const upper = readFileSync(join(point, 'cgroup.subtree_control'), 'utf8');
    mkdirSync(base);
    try {
      // Delegates the cgroup to the user, as systemd does: the user becomes the owner of its folder and of these three files.
      const delegated = [base, ...['procs', 'threads', 'subtree_control'].map((file) => join(base, `cgroup.${file}`))];
      await Promise.all(delegated.map((path) => chown(path, uid, uid)));
      const account = `exec setpriv --reuid=${uid} --regid=${uid} --clear-groups "$@"`;
      const enter = `echo "+$3" > "$1/cgroup.subtree_control"; echo $$ > "$2/cgroup.procs"; shift 3; ${account}`;
      const python = ['/usr/bin/python3', '-I', '-B', '-c', program, dirname(reaperPath), base, controller];
      const { stdout } = await run('/bin/sh', ['-c', enter, 'sh', point, base, controller, ...python], { cwd: '/' });
      return JSON.parse(stdout) as unknown;
    } finally {
      await run('find', [base, '-depth', '-type', 'd', '-exec', 'rmdir', '{}', '+']);
      if (!upper.split(/\s/u).includes(controller))
        await run('/bin/sh', ['-c', `echo "-${controller}" > "${point}/cgroup.subtree_control"`]);
    }
  };

  it.each([0, nonRootUid])(
    'move the processes of the base cgroup to `das-members`, and back after the last executor, as user %s',
    async (uid) => {
      expect(await runInGroup(twoExecutors, uid, '')).toEqual({
        at: 'das-members',
        worker: true,
        'while one is left': 'das-members',
        after: [expect.stringContaining('das-trial-'), [], []],
      });
    },
  );

  it.each(['.service', '.scope'])('are created in a systemd unit only if the unit is delegated: %s', async (ending) => {
    expect(await runInGroup(inUnit, nonRootUid, ending)).toEqual([[], true]);
  });
});
