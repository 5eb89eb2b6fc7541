// @tier ci
// @needs system-python
import { execFileSync } from 'node:child_process';
import { chmodSync, mkdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { runPython } from '../testing/runtime-parts.js';
import { type WorkerBench, workerBench } from '../testing/worker-bench.js';

/** Python expressions that change the file `p`. */
const changes = [
  'os.chmod(p, 0o666)',
  'os.chmod(p, 0o664, follow_symlinks=False)',
  'os.chmod(os.path.basename(p), 0o660, dir_fd=os.open(os.path.dirname(p), os.O_PATH))',
  'os.chmod(os.open(p, os.O_RDONLY), 0o646)',
  'os.chmod("/proc/self/fd/%d" % os.open(p, os.O_PATH), 0o606)',
  'os.chmod(link(os.symlink, p), 0o662)',
  'os.chmod(link(os.link, p), 0o642)',
  'os.chown(p, -1, os.getgid())',
  'os.lchown(p, -1, os.getgid())',
  'os.chown(os.open(p, os.O_RDONLY), -1, os.getgid())',
  'os.utime(p, (1, 2))',
  'os.utime(os.open(p, os.O_RDONLY), (3, 4))',
  'os.utime(link(os.symlink, p), (5, 6), follow_symlinks=False)',
  'os.utime(p)',
  'os.setxattr(p, "user.a", b"a\\0b")',
  'os.setxattr(os.open(p, os.O_RDONLY), "user.b", b"")',
  'os.removexattr(p, "user.a")',
  'os.truncate(p, 2)',
  'os.chmod(p + "-missing", 0o600)',
];
/** Python expressions that a script does not need for its own files. The first one sets the flag `nodump`. */
const attacks = [
  'fcntl.ioctl(os.open(p, os.O_RDONLY), 0x40086602, (0x80040).to_bytes(8, "little"))',
  'os.open(p, os.O_RDONLY | os.O_TRUNC)',
  'os.chmod(os.open(p, os.O_ACCMODE), 0o666)',
];

/** Returns a script that evaluates the expressions for each path. For each, it returns the error or the new state of the file. */
const createScript = (calls: readonly string[], paths: readonly string[]): string => `import errno, fcntl, os
def link(create, p):
    name = os.urandom(8).hex()
    create(p, name)
    return name
def attempt(call, p):
    try:
        eval(call)
        s = os.stat(p)
        return [call, s.st_mode, s.st_size, min(s.st_mtime, 9), {n: os.getxattr(p, n).hex() for n in os.listxattr(p)}]
    except OSError as error:
        return errno.errorcode[error.errno]
def map(item):
    with open("own", "w") as file: file.write("text")
    return [attempt(call, p) for p in ${JSON.stringify(paths)} for call in ${JSON.stringify(calls)}]
`;

// The files belong to the user of the node. ordinary-account.spec.ts repeats this file with workers of that same user.
describe.each(['bwrap', 'landlock'] as const)('a script (%s)', (how) => {
  let bench: WorkerBench;
  let root: string;
  beforeAll(async () => {
    bench = await workerBench({ how });
  });
  afterAll(() => bench?.close());
  beforeEach(() => {
    root = createTestFolder();
    for (const name of ['in', 'out']) mkdirSync(join(root, name));
    chmodSync(root, 0o755);
    chmodSync(join(root, 'out'), 0o777);
  });

  async function run(text: string): Promise<unknown> {
    const shown = ['in', 'out'].map((name) => ({ path: join(root, name), isWritable: name === 'out' }));
    const folders = { job: root, shown, hidden: [], requested: [], home: '/none' };
    const worker = await bench.pool.acquire({ job: root, generation: 1, grantFolders: async () => folders });
    return runPython(worker.runtime, text).finally(() => worker.kill());
  }

  it('changes nothing about a file that it may not write', async () => {
    const files = ['token', 'in/file', 'out-token'].map((name) => join(root, name));
    for (const file of files) writeFileSync(file, 'secret');
    const paths = [...files, `${root}/out/../token`, root];
    const readStates = () => paths.map((path) => statSync(path)).map(({ mode, ctimeMs }) => [mode, ctimeMs]);
    const before = readStates();
    const calls = [...changes, ...attacks];
    expect(await run(createScript(calls, paths))).toHaveLength(calls.length * paths.length);
    expect(readStates()).toEqual(before);
  });

  it.each(['its own folder', 'a folder of --write'])('changes files in %s as without a sandbox', async (place) => {
    const script = createScript(changes, ['./own']);
    const program = `${script}import json; print(json.dumps(map(0)))`;
    const expected: unknown = JSON.parse(execFileSync('/usr/bin/python3', ['-c', program], { cwd: root }).toString());
    expect(await run(place === 'its own folder' ? script : `${script}os.chdir("${root}/out")`)).toEqual(expected);
  });

  it('unpacks an archive with modes and times in a child process', async () => {
    const shell =
      'mkdir a b; touch -d @7 a/x; chmod 751 a/x; ln -s x a/y; tar c a | tar xp -C b; cp -a b c; stat -c %a,%Y c/a/x';
    const text = `import subprocess\ndef map(item): return subprocess.getoutput("${shell}")`;
    expect(await run(text)).toBe('751,7');
  });

  it('cannot create a set-uid program, with which another user would get the rights of the node', async () => {
    const calls = [
      'os.chmod(p, 0o4755)',
      'os.chmod(os.open(p, os.O_RDONLY), 0o4755)',
      'os.open("new", os.O_CREAT | os.O_RDWR, 0o4755)',
      'os.open(".", os.O_TMPFILE | os.O_RDWR, 0o4755)',
      'os.mknod("node", 0o104755)',
    ];
    expect(await run(createScript(calls, ['own']))).toEqual(calls.map(() => 'EPERM'));
  });
});
