// @tier ci
// @needs system-python
import { spawnSync } from 'node:child_process';
import { chmodSync, mkdirSync, readFileSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';
import { text as readText } from 'node:stream/consumers';
import { NotStartedError } from '@das/sandbox';
import { isRunning, until } from '@das/testing';
import { needs } from '@das/testing/run';
import { type NodeKind, MountBench, hostUid, python } from './testing/mount-bench.js';
import { WorkerFilesLostError } from './ports.js';
import { hidesSockets, probeMount } from './probe-mount.js';

let bench: MountBench;
afterEach(() => bench?.close());

const readStatus = (pid: number, field: string): number =>
  Number(new RegExp(`^${field}:\\s+(\\d+)`, 'm').exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]);
const listChildren = (pid: number): number[] =>
  (readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').match(/\d+/g) ?? []).map(Number);
const listStores = (): string[] => readdirSync(bench.scratch).filter((name) => name.endsWith('-mount'));

function showFolders(read: string, ...write: string[]) {
  const shown = [read, ...write].map((path) => ({ path, isWritable: path !== read }));
  return { folders: { job: 'j', home: '/', shown, requested: [], hidden: [] } };
}

/** Creates a folder of the node that has one file, and that every user can change. */
function createFolder(name: string): string {
  const folder = join(bench.root, name);
  mkdirSync(folder, { recursive: true });
  chmodSync(folder, 0o777);
  writeFileSync(join(folder, 'a'), name);
  return folder;
}

describe.each<NodeKind>(['root', 'ordinary'])('a mount on a node of the user %s', (kind) => {
  beforeEach(() => {
    needs('fuse', 'mount', 'python');
    bench = new MountBench(kind);
  });

  it('runs a confined worker with the IDs of the submitter', async () => {
    const { worker, mount, run } = await bench.startShell();
    expect(await run('id')).toBe('uid=1234(ada) gid=567(lab) groups=567(lab)');
    expect(await run('echo $PPID $TMPDIR; ls $TMPDIR; ls $DAS_WORKER_FOLDER')).toBe('1 /.das/own/tmp\ntmp');
    expect(await run('cat /etc/hosts')).toBe(readFileSync('/etc/hosts', 'utf8').trim());
    expect(readFileSync(`/proc/${worker.pid}/comm`, 'utf8')).toBe('sh\n');
    // The program that changes the user does not pass the title.
    if (kind === 'root')
      expect(readFileSync(`/proc/${readStatus(worker.pid, 'PPid')}/cmdline`, 'utf8')).toMatch(/^das: fuse init\0+$/);
    expect(['Uid', 'Gid', 'CapPrm', 'Seccomp'].map((field) => readStatus(worker.pid, field))).toEqual([
      hostUid,
      hostUid,
      0,
      2,
    ]);
    for (const line of ['ls /proc/1/root/', 'ls /proc/1/fd/', 'unshare -U true', 'touch /dev/a', 'touch /.das/a'])
      expect(await run(line)).toMatch(/denied|not permitted|Read-only/);
    expect(await run('grep " /sys" /proc/mounts | grep -c " rw"')).toBe('0\n\n@1');
    expect(await run('ls /proc/self/fd | xargs; echo x > /dev/null; echo x > new')).toBe('0 1 2 3 4');
    expect((await mount.endPart()).changes).toMatchObject([{}, { change: { kind: 'create', bytes: 2 } }]);
  });

  it('gives a fork of the init no descriptor, variable, right or module of the node', async () => {
    const planted = join(bench.project, 'wave.py');
    writeFileSync(planted, 'print("planted")');
    const text = `
import os, sys, subprocess
sys.stdout.reconfigure(errors='replace')
print(sorted(os.listdir('/proc/self/fd')), sorted(os.environ), os.getcwd())
print(*[line.split()[1] for line in open('/proc/self/status') if line.startswith(('CapPrm', 'CapEff', 'NoNew', 'Seccomp:'))])
sys.path.append('.')
for name in ('wave', 'encodings.cp437'):
    try: __import__(name)
    except ImportError: print('no', name)
for path in ('exe', 'mem', 'environ', 'maps', 'fd/3'):
    print(path, subprocess.run(['head', '-c0', '/proc/%d/%s' % (os.getpid(), path)], stderr=-1).stderr.split(b': ')[-1])`;
    const worker = await bench.launch({
      args: ['-c', text],
      env: {},
      preload: { modules: [], imports: ['subprocess'] },
    });
    expect((await readText(worker.stdout)).trim().split('\n')).toEqual([
      `['0', '1', '2', '3', '4'] ['DAS_WORKER_FOLDER', 'GIT_OPTIONAL_LOCKS', 'TMPDIR'] ${bench.project}`,
      '0000000000000000 0000000000000000 1 2',
      'no wave',
      'no encodings.cp437',
      ...['exe', 'mem', 'environ', 'maps', 'fd/3'].map((path) => `${path} b'Permission denied\\n'`),
    ]);
  });

  it('does not execute the Python of the node with the loader of the submitter', async () => {
    // A kernel with scopes also has the older rights of Landlock.
    if (!(await hidesSockets(python))) return;
    await expect(bench.launch({ file: '/proc/self/exe', args: ['-V'] })).rejects.toThrow('Permission denied');
  });

  it('has pseudo-terminals of its own', async () => {
    const { run } = await bench.startShell();
    const command = '["sh", "-c", "tty; echo typed > /dev/tty"]';
    expect(await run(`${python} -I -S -c 'import pty; pty.spawn(${command})' < /dev/null`)).toBe('/dev/pts/0\ntyped');
  });

  it('gives the worker of root no capabilities', async () => {
    const { worker, run } = await bench.startShell({ settings: { ...bench.settings, uid: 0, gid: 0 } });
    expect(await run('id -u; grep CapPrm /proc/self/status')).toMatch(/^0\nCapPrm:\s+0+$/);
    expect(readStatus(worker.pid, 'Uid')).toBe(hostUid);
  });

  it('shows folders of the node, also after later parts have begun', async () => {
    const read = createFolder('home/project/data/set');
    const write = createFolder('out');
    const code = createFolder('code');
    const { worker, mount, run } = await bench.startShell(showFolders(read, write));
    expect(await worker.bind(code, 'code')).toBe('/.das/code');
    await expect(worker.bind(`${code}/missing`, 'files')).rejects.toThrow(NotStartedError);
    await worker.resize(2 ** 20);
    await mount.beginPart();
    expect(
      await run(`mkdir -p data/set; cat data/set/a /.das/code/a > ${write}/b; df --output=size /dev/shm | tail -n 1`),
    ).toBe('1024');
    expect(readFileSync(join(write, 'b'), 'utf8')).toBe('home/project/data/setcode');
    for (const folder of [read, '/.das/code']) expect(await run(`touch ${folder}/b`)).toContain('Read-only');
    expect(bench.source.fetched.filter((path) => path.startsWith(bench.root))).toEqual([]);
  });

  it('lets no worker write while it shows a folder, and shows no link', async () => {
    const code = createFolder('code');
    const { worker, run } = await bench.startShell();
    await run('while :; do true > /.das/code/b; true > /.das/b; done 2> /dev/null &');
    for (let count = 0; count < 20; count += 1) await worker.bind(code, 'code');
    expect(await run('kill $!; ls /.das/b /.das/code/* 2> /dev/null')).toBe('/.das/code/a\n\n@2');
    symlinkSync('/', join(code, 'link'));
    await expect(worker.bind(join(code, 'link'), 'output')).rejects.toThrow('was replaced by a link');
  });

  it('lets no worker walk up from the root folder of another one', async () => {
    const shared = createFolder('shared');
    const folders = showFolders(createFolder('read'), shared);
    const one = await bench.startShell(folders);
    const other = await bench.startShell(folders);
    // A kernel with scopes hides the abstract sockets of one worker from the other.
    const start = `${python} -I -S -c 'import os, socket as k; s = k.socket(k.AF_UNIX, k.SOCK_DGRAM); a = "${shared}/socket"`;
    const walk = 'os.stat("../../..", dir_fd=k.recv_fds(s, 1, 1)[1][0])';
    await one.run(`mkfifo bound; ${start}; s.bind(a); open("bound", "w").close(); ${walk}' 2> log & cat bound`);
    await other.run(`${start}; s.connect(a); k.send_fds(s, [b"."], [os.open("/dev", os.O_PATH)])'`);
    expect(await one.run('wait; cat log')).toContain('PermissionError');
  });

  it.each(['worker', 'group', 'init', 'daemon'] as const)(
    'leaves nothing if its %s is killed during a fetch',
    async (victim) => {
      writeFileSync(join(bench.project, 'slow'), 'x');
      const { worker, mount, run } = await bench.startShell();
      bench.source.beforeFetch = (path) => path.endsWith('/slow') && new Promise(() => undefined);
      await run('echo x > new; setsid cat slow &');
      await until(() => bench.source.fetched.includes(`${bench.project}/slow:0`));
      const init = readStatus(worker.pid, 'PPid');
      const pids = { group: -worker.pid, init, daemon: readStatus(init, 'PPid') };
      const all = [worker.pid, init, pids.daemon, ...listChildren(worker.pid)];
      if (victim === 'worker') worker.signal('SIGKILL');
      else process.kill(pids[victim], 'SIGKILL');
      expect(await worker.exited).toEqual({ code: null, signal: 'SIGKILL' });
      await until(() => !all.some(isRunning));
      expect(listStores()).toEqual([]);
      expect(readFileSync('/proc/self/mountinfo', 'utf8')).not.toContain(bench.root);
      await expect(mount.endPart()).rejects.toThrow(WorkerFilesLostError);
    },
  );
});

describe('a mount', () => {
  beforeEach(() => {
    needs('fuse', 'python');
    bench = new MountBench();
  });

  it('passes the output, the exit code and SIGTERM', async () => {
    const worker = await bench.launch({ args: ['-c', 'trap "echo err >&2; exit 7" TERM; echo out; read a <&3'] });
    const read = async (name: 'stdout' | 'stderr') =>
      String(await new Promise((done) => worker[name].once('data', done)));
    const errors = read('stderr');
    expect(await read('stdout')).toBe('out\n');
    worker.signal('SIGTERM');
    expect({ errors: await errors, exited: await worker.exited }).toEqual({
      errors: 'err\n',
      exited: { code: 7, signal: null },
    });
  });

  it.each([
    [{ file: 'missing' }, {}, "No such file or directory: 'missing'"],
    [{ folder: '/missing' }, {}, "No such file or directory: '/missing'"],
    [{}, showFolders('/missing'), 'it cannot mount your files (folders)'],
    [{}, { python: '/bin/cat' }, 'invalid option'],
  ])('says why it cannot start (%#)', async (command, more, reason) => {
    await expect(bench.launch(command, more)).rejects.toThrow(reason);
    expect(listStores()).toEqual([]);
  });

  it('shows the folders of a job at the requested path, without their hidden places', async () => {
    const path = createFolder('real');
    const secret = createFolder('real/secret');
    const as = join(bench.root, 'alias');
    const shown = { path, isWritable: false };
    const hidden = [{ path: secret, isFolder: true }];
    const { run } = await bench.startShell({
      folders: { job: 'j', home: '/', shown: [shown], requested: [{ ...shown, as }], hidden },
    });
    expect(await run(`cat ${as}/a; find ${as}/secret ${secret} -type f`)).toBe('real');
  });

  it('mounts nothing at a link in a folder of the job', async () => {
    const outer = createFolder('outer');
    const inner = createFolder('inner');
    const as = join(outer, 'link');
    symlinkSync(inner, as);
    const { folders } = showFolders(outer, inner);
    const { run } = await bench.startShell({
      folders: { ...folders, requested: [{ path: inner, as, isWritable: true }] },
    });
    expect(await run(`cat ${as}/a`)).toBe('inner');
    const hidden = [{ path: as, isFolder: true }];
    await expect(bench.launch({}, { folders: { ...folders, hidden } })).rejects.toThrow('was replaced by a link');
  });

  describe('with a GPU', () => {
    const before = process.env;
    afterEach(() => {
      process.env = before;
    });

    it('shows the device and the driver of the node', async () => {
      const folder = createFolder('driver');
      for (const name of ['libcuda.so.1', 'libcudart.so.12']) writeFileSync(join(folder, name), name);
      process.env = { ...before, LD_LIBRARY_PATH: folder };
      const { run } = await bench.startShell({ gpus: [{ id: '0', device: '/dev/fuse', folders: [] }] });
      expect(
        await run('test -c /dev/fuse && cd $LD_LIBRARY_PATH && cat libcuda.so.1 && ! test -e libcudart.so.12'),
      ).toBe('libcuda.so.1');
    });
  });

  it('has a daemon from a common template, whose exit ends no mount', async () => {
    const findTemplate = (pid: number): number => readStatus(readStatus(readStatus(pid, 'PPid'), 'PPid'), 'PPid');
    const [one, other] = await Promise.all([bench.startShell(), bench.startShell()]);
    const template = findTemplate(one.worker.pid);
    expect(findTemplate(other.worker.pid)).toBe(template);
    expect(readFileSync(`/proc/${template}/cmdline`, 'utf8')).toMatch(/^das: fuse template/);
    process.kill(template, 'SIGKILL');
    await until(() => !readdirSync(bench.scratch).some((name) => name.startsWith('.n-')));
    for (const { run } of [one, await bench.startShell()]) expect(await run('id -un')).toBe('ada');
  });

  it('leaves nothing if the executor is killed', () => {
    const executor = `
      const [plan, file, ...args] = process.argv.slice(1);
      const { pid, stdin } = child_process.spawn(file, args, { stdio: ['pipe', 1, 2] });
      const findChild = (id) => parseInt(fs.readFileSync('/proc/' + id + '/task/' + id + '/children'));
      const serve = (socket) => socket.on('data', (text) => {
        if (/^ +d$/.test(text)) socket.write(plan + '\\n');
        if (!text.includes('{')) return;
        fs.writeSync(1, JSON.parse(String(text).split('\\n')[0]).ask + '\\n' + findChild(findChild(pid)));
        process.kill(process.pid, 'SIGKILL');
      });
      net.createServer(serve).listen('socket', () => stdin.write('{"id":"","socket":"socket"}\\n'));`;
    const sizes = { extentBytes: 1, reserveBytes: 0, sharedMemoryBytes: 4_096 };
    const plan = {
      store: join(bench.scratch, 'w-mount'),
      folder: '/',
      uid: 1,
      gid: 1,
      texts: {},
      mounts: [],
      ...sizes,
    };
    const programs = ['../python/mount.py', '../../../../libs/runtime/sandbox/python'].map((path) =>
      join(__dirname, path),
    );
    const args = ['-e', executor, JSON.stringify(plan), python, '-B', ...programs];
    // The call returns when the template has closed the output, for which it waits for the daemon.
    const { stdout } = spawnSync(process.execPath, args, { cwd: bench.scratch, encoding: 'utf8', timeout: 60_000 });
    const [ask, init] = stdout.split('\n');
    expect(ask).toBe('stat');
    expect(Number(init) > 0).toBe(true);
    expect(isRunning(Number(init))).toBe(false);
    expect(listStores()).toEqual([]);
  });

  it('is a fallback if the disk of the node is full', async () => {
    needs('mount');
    const small = join(bench.root, 'small-python');
    const script = `mount -t tmpfs -o size=1m none ${bench.root}/small && cp -a ${bench.scratch}/. ${bench.root}/small && mount --bind ${bench.root}/small ${bench.scratch} && exec ${python} "$@"`;
    createFolder('small');
    writeFileSync(small, `#!/bin/sh\nexec unshare --mount sh -c '${script}' sh "$@"\n`, { mode: 0o755 });
    const { run } = await bench.startShell({ python: small });
    expect(await run('head -c 2M /dev/zero > large')).toContain('No space left on device');
    expect(bench.source.fallbacks).toEqual([{ kind: 'nodeDisk', detail: 'ENOSPC' }]);
  });
});

describe('probeMount', () => {
  it('finds no obstacle on a machine with FUSE', async () => {
    needs('fuse', 'python');
    expect(await probeMount(python)).toBeUndefined();
  });

  it.each([
    ['mount -t tmpfs none /dev && touch /dev/null', 'it has no /dev/fuse', 'modprobe fuse'],
    ['echo 0 > /proc/sys/user/max_user_namespaces', 'it permits no user namespaces', 'in a container'],
    ['mount -t tmpfs none /proc/tty', 'it cannot mount /proc', 'systempaths=unconfined'],
    [
      'mount --bind /dev/fuse /dev/fuse && mount -o remount,bind,nodev /dev/fuse',
      'it cannot open /dev/fuse',
      'chmod 666 /dev/fuse',
    ],
  ])('explains a machine after %s', async (line, reason, remedy) => {
    needs('fuse', 'python');
    bench = new MountBench();
    const path = join(bench.root, 'python');
    writeFileSync(
      path,
      `#!/bin/sh\nexec unshare --map-root-user --mount sh -c '${line} && exec ${python} "$@"' sh "$@"\n`,
      { mode: 0o755 },
    );
    const found = await probeMount(path);
    expect(found?.reason).toBe(reason);
    expect(found?.command ?? found?.remedy).toContain(remedy);
  });
});
