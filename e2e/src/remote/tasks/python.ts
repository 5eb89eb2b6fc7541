// Tasks in Python. The Python client is compared locally with the same programs.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repository } from '../../support/harness.js';
import type { Task } from '../../workspace/task.js';

const source = readFileSync(join(repository, 'sdk/python/tests/test_workspace.py'), 'utf8');

const choosePool = `import concurrent.futures, json, os, sys, das_node

def Pool():
    if sys.argv[1] == 'serial':
        return concurrent.futures.ThreadPoolExecutor(1)
    return das_node.Executor(cluster=das_node.Cluster(labels=json.loads(os.environ.get('LABELS', '{}'))))
`;

const createTask = (title: string, constant: string, prints: RegExp): Task => ({
  title,
  files: { 'project/main.py': choosePool + new RegExp(`^${constant} = """([^]*?)^"""`, 'm').exec(source)![1] },
  serial: 'python3 main.py serial',
  das: 'python3 main.py das',
  prints,
});

export const pythonTasks = [
  createTask('the caller reads the array that a call has saved', 'SAVE_ARRAYS', /^out\/5.npy \[ 0 {2}3 /m),
  createTask('the caller rewrites a file between two calls', 'REWRITE_FILE', /^one\ntwo\nsix\na longer one\n$/),
];

/** A remote worker may not list the home, although Python searches it first. */
export const importInHome: Task = {
  title: 'a script in the home imports modules, and leaves a sparse file of 100 GB alone',
  files: {
    'job.py': `import fractions, shapes.square

def map(item):
    return int(fractions.Fraction(shapes.square.area(item)))
`,
    'shapes/square.py': 'def area(side):\n    return side * side\n',
  },
  profile: 'cd',
  serial: `python3 -c 'import job; [print(job.map(item)) for item in range(3)]'`,
  das: `truncate -s 100G disk.img; das run job.py --range 0:3 --include shapes; code=$?; rm disk.img; exit $code`,
  prints: /^0\n1\n4\n$/,
};
