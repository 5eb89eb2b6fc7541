// @tier ci
// @needs system-python
import { execSync } from 'node:child_process';
import { readFileSync, readlinkSync, statSync } from 'node:fs';
import { createServer } from 'node:net';
import { once } from 'node:events';
import { chmod, mkdir, readdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import process from 'node:process';
import { tryOr } from '@das/kernel';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { SystemClock, createId } from '@das/platform';
import {
  WorkerReaper,
  Scratch,
  type Launcher,
  type LaunchContext,
  BubblewrapSandbox,
  type Sandbox,
  type SandboxChoice,
  openSandbox,
} from '@das/sandbox';
import { testNodeLimits } from '@das/sandbox/testing';
import { probeWorker } from '../pool/probe-worker.js';
import { type StartOptions, startWorker } from '../pool/start-worker.js';
import { PythonRuntime } from '../python/python-runtime.js';
import { createPythonJob, runPython } from '../testing/runtime-parts.js';
import { uidBase } from '../testing/worker-bench.js';
import { getWorkerModules } from '../python/worker-files.js';

const interpreter = '/usr/bin/python3';
const python = { path: interpreter, version: '3', prefixes: ['/usr'] };

describe('the sandbox of a node', () => {
  needs('python', 'bubblewrap');
  const clock = new SystemClock();
  let root: string;
  let codeRoot: string;
  let reaper: WorkerReaper;
  let sandbox: Sandbox | undefined;
  beforeEach(async () => {
    root = createTestFolder();
    await chmod(root, 0o755);
    codeRoot = join(root, 'code');
    await mkdir(join(codeRoot, 'one'), { recursive: true });
    await writeFile(join(codeRoot, 'one', 'helper.py'), 'answer = 42\n');
    reaper = new WorkerReaper(interpreter, uidBase, root, { clock, onUnbounded: () => undefined });
    sandbox = undefined;
  });
  afterEach(async () => {
    await sandbox?.close();
    await reaper.close();
    const left = (await readdir(root)).filter((name) => name !== 'code');
    expect(left).toEqual([]);
  });
  const start = (launcher: Launcher): StartOptions => ({
    clock,
    createId,
    reaper,
    launcher,
    limits: testNodeLimits,
    runtime: new PythonRuntime(interpreter),
    scratch: new Scratch(root),
    onFault: (error) => {
      throw error;
    },
  });
  const open = async (choice: SandboxChoice, bwrap?: string): Promise<Sandbox> => {
    const shared = { readable: [], writable: [] };
    const probe = (launcher: Launcher): Promise<void> => probeWorker(start(launcher));
    const at = { choice, python, loadModules: getWorkerModules, root, codeRoot, shared, clock, probe };
    return (sandbox = await openSandbox(bwrap === undefined ? at : { ...at, bwrap }));
  };
  /** Returns the result of a script for item 0, in a worker that the given launcher started. */
  const ask = async (
    launcher: Launcher,
    text: string,
    more: { network?: boolean; folder?: string; packages?: string } = {},
  ): Promise<unknown> => {
    const worker = await startWorker(start(launcher), more.network);
    try {
      await worker.runtime.ready;
      const code = more.folder === undefined ? '' : await worker.process.bind(more.folder, 'code');
      const packages = more.packages === undefined ? '' : await worker.process.bind(more.packages, 'packages');
      return await runPython(worker.runtime, text, { code, packages });
    } finally {
      worker.kill();
      await worker.gone;
    }
  };

  it('is bubblewrap if it works, otherwise Landlock, with the reason', async () => {
    expect((await open('auto')).layer).toBe('bwrap');
    await sandbox?.close();
    const { layer, refused, advice } = await open('auto', '/nowhere/bwrap');
    expect({ layer, refused }).toEqual({
      layer: 'landlock',
      refused: ['bwrap, bwrap without /proc: spawn /nowhere/bwrap ENOENT'],
    });
    expect(advice).toContain('install bubblewrap');
  });

  it('is rejected with the reason of each mode, and leaves no process', async () => {
    const broken = join(root, 'code', 'bwrap');
    await writeFile(broken, '#!/bin/sh\necho "bwrap: No permissions to create a new namespace" >&2\nexit 1\n', {
      mode: 0o755,
    });
    await expect(open('bwrap', broken)).rejects.toMatchObject({
      code: 'EXECUTION_NO_SANDBOX',
      message: expect.stringMatching(/: bwrap, bwrap without \/proc: No permissions to create a new namespace$/),
      hint: expect.stringMatching(/seccomp=infra\/das-seccomp\.json.*DAS_SANDBOX=none/),
    });
  });

  it('is disabled only by configuration', async () => {
    expect((await open('none')).layer).toBe('none');
  });

  const readsCode =
    'import os, sys\ndef map(item, params):\n    sys.path.insert(0, params["code"])\n    import helper\n    return [helper.answer, params["code"]]\n';
  it.each<[SandboxChoice, unknown]>([
    ['bwrap', '/code'],
    ['landlock', expect.stringMatching(/\/code$/)],
    ['none', undefined],
  ])('mounts a code folder for a worker: %s', async (choice, shown) => {
    const folder = join(codeRoot, 'one');
    const { launcher } = await open(choice);
    expect(await ask(launcher, readsCode, { folder })).toEqual([42, shown ?? folder]);
    if (choice === 'bwrap')
      await expect(ask(launcher, readsCode, { folder: root })).rejects.toThrow(/is not in the code folder/);
  });

  it.each<[SandboxChoice, unknown]>([
    ['bwrap', '/packages'],
    ['landlock', expect.stringMatching(/\/packages$/)],
  ])('mounts packages in addition to the code, and nothing else of the cache: %s', async (choice, shown) => {
    const packages = join(codeRoot, 'packages', 'p-1');
    await mkdir(packages, { recursive: true });
    await writeFile(join(packages, 'other.py'), 'answer = 43\n');
    const { launcher } = await open(choice);
    const text = readsCode
      .replace('import helper', 'sys.path.insert(0, params["packages"])\n    import helper, other')
      .replace('helper.answer,', 'helper.answer + other.answer, params["packages"],');
    const more = { folder: join(codeRoot, 'one'), packages };
    const seen = await ask(launcher, text, more);
    expect(seen).toEqual([85, shown, expect.any(String)]);
    if (choice === 'bwrap') {
      const listing = 'import os\ndef map(item): return [os.listdir("/code"), os.listdir("/packages")]';
      expect(await ask(launcher, listing, more)).toEqual([['helper.py'], ['other.py']]);
    }
  });

  it.each<SandboxChoice>(['bwrap', 'landlock'])('hides the code and files of other jobs: %s', async (choice) => {
    const secret = join(codeRoot, 'objects', 'o-1', 'data');
    await mkdir(dirname(secret), { recursive: true });
    await writeFile(secret, 'input of another job');
    const paths = [secret, join(codeRoot, 'one', 'helper.py')];
    const text = `def read(path):
    try: return open(path).read()
    except OSError: return None
def map(item): return [read(path) for path in ${JSON.stringify(paths)}]
`;
    expect(await ask((await open(choice)).launcher, text)).toEqual([null, null]);
  });

  it.each<SandboxChoice>(['bwrap', 'landlock'])('shows input files that arrive later: %s', async (choice) => {
    const folder = join(codeRoot, 'f-1');
    await mkdir(folder);
    const worker = await startWorker(start((await open(choice)).launcher));
    await worker.runtime.ready;
    const files = await worker.process.bind(folder, 'files');
    await writeFile(join(folder, 'late'), 'text');
    const text = 'def map(item, params): return open(params["files"] + "/late").read()\n';
    expect(await runPython(worker.runtime, text, { files })).toBe('text');
    worker.kill();
    await worker.gone;
  });

  it.each<SandboxChoice>(['bwrap', 'landlock'])(
    'permits network access only to jobs that request it: %s',
    async (choice) => {
      const server = createServer((socket) => socket.end('hello')).listen(0, '127.0.0.1');
      await once(server, 'listening');
      const { port } = server.address() as { port: number };
      const text = `import socket\ndef map(item):\n    with socket.create_connection(("127.0.0.1", ${port})) as stream: return stream.recv(5).decode()\n`;
      try {
        const { launcher } = await open(choice);
        expect(await ask(launcher, text, { network: true })).toBe('hello');
        expect(await ask(launcher, text)).toMatchObject([{ message: expect.stringMatching(/Errno/) }]);
      } finally {
        server.close();
      }
    },
  );

  it('gives a job with the network no Unix socket of the machine under Landlock', async () => {
    const path = join(createTestFolder(), 'socket');
    const server = createServer((socket) => socket.destroy()).listen(path);
    await once(server, 'listening');
    const text = `import errno, socket\ndef map(item):\n    try: socket.socket(socket.AF_UNIX).connect("${path}")\n    except OSError as fault: return errno.errorcode[fault.errno]\n`;
    const { launcher } = await open('landlock');
    expect(await ask(launcher, text, { network: true }).finally(() => server.close())).toBe('EAFNOSUPPORT');
  });

  it.each<[SandboxChoice, string]>([
    ['bwrap', 'ECONNREFUSED'],
    ['landlock', 'EAFNOSUPPORT'],
  ])('prevents connections between workers through abstract sockets: %s', async (choice, refusal) => {
    const { launcher } = await open(choice);
    const name = `das-between-${createId()}`;
    const listens = `import socket\ntry:\n    heard = socket.socket(socket.AF_UNIX)\n    heard.bind("\\0${name}")\n    heard.listen()\nexcept OSError: pass\ndef map(item): return item\n`;
    const calls = `import errno, socket\ndef map(item):\n    try: socket.socket(socket.AF_UNIX).connect("\\0${name}")\n    except OSError as fault: return errno.errorcode[fault.errno]\n`;
    const worker = await startWorker(start(launcher));
    await worker.runtime.ready;
    expect(await worker.runtime.load(createPythonJob(listens))).toBeUndefined();
    expect(await ask(launcher, calls)).toBe(refusal);
    worker.kill();
    await worker.gone;
  });

  it('reports SIGTERM for a worker if that signal ends bubblewrap, so a shutdown does not count as a crash', async () => {
    const worker = await startWorker(start((await open('bwrap')).launcher));
    await worker.runtime.ready;
    const children = readFileSync(`/proc/self/task/${process.pid}/children`, 'utf8').trim().split(' ');
    const isOurs = (pid: string) => tryOr(() => readlinkSync(`/proc/${pid}/cwd`) === root, false);
    const isBwrap = (pid: string) => readFileSync(`/proc/${pid}/comm`, 'utf8') === 'bwrap\n';
    for (const pid of children.filter(isOurs).filter(isBwrap)) process.kill(Number(pid), 'SIGTERM');
    expect(await worker.process.exited).toEqual({ code: null, signal: 'SIGTERM' });
    await worker.gone;
  });

  it('has TMPDIR on disk, and a /dev/shm as large as the memory limit', async () => {
    const { launcher } = await open('bwrap');
    const worker = await startWorker(start(launcher));
    await worker.runtime.ready;
    await worker.limit({ ...testNodeLimits, memoryBytes: 2 ** 29 });
    const text = `import os, shutil
def map(item): return [shutil.disk_usage("/dev/shm").total, os.stat(os.environ["TMPDIR"]).st_dev]
`;
    expect(await runPython(worker.runtime, text, {})).toEqual([2 ** 29, statSync(root).dev]);
    worker.kill();
    await worker.gone;
  });

  it.each<SandboxChoice>(['bwrap', 'landlock', 'none'])('also restricts other programs: %s', async (choice) => {
    const { launcher } = await open(choice);
    const uid = await reaper.claim();
    const scratch = new Scratch(root);
    const folder = await scratch.createFolder('w1', uid);
    const place: LaunchContext = {
      folder,
      mark: 'w1',
      limits: testNodeLimits,
      account: uid === null ? undefined : { uid, gid: uid },
    };
    // SIGPIPE must stop `yes`, which then has exit code 141 (128 + 13). Python ignores this signal. A program that Python starts must not
    // inherit this setting, or `yes` would not be stopped.
    const pipe = '{ yes; echo $? > "$HOME/status"; } | head -n 1 > /dev/null; cat "$HOME/status"';
    const args = ['-c', `echo "$HOME $(cat /etc/passwd | wc -l) $(${pipe})"; cat <&3`];
    const child = await launcher.launch({ file: '/bin/sh', args, env: { HOME: folder, PATH: '/usr/bin:/bin' } }, place);
    child.channel.on('error', () => undefined).end();
    let said = '';
    for await (const chunk of child.stdout) said += String(chunk);
    expect((await child.exited).signal).toBeNull();
    await scratch.remove(folder);
    if (uid !== null) reaper.release(uid);
    const seen = said.trim().split(' ');
    expect(seen[0]).toBe(choice === 'bwrap' ? '/tmp' : folder);
    expect(Number(seen[1])).toEqual(choice === 'bwrap' ? 1 : choice === 'landlock' ? 0 : expect.any(Number));
    expect(seen[2]).toBe('141');
  });

  it.each(['bwrap', 'landlock'] as const)(
    'keeps a worker the first process to be killed for memory (%s)',
    async (choice) => {
      const text = `import os\ndef map(item): return os.system('echo 0 > /proc/self/oom_score_adj') != 0\n`;
      expect(await ask((await open(choice)).launcher, text)).toBe(true);
    },
  );

  it('works where /proc cannot be mounted', async () => {
    const shared = { readable: [codeRoot], writable: [] };
    const users = process.getuid?.() !== 0;
    const sandboxes = new BubblewrapSandbox({
      interpreter,
      loadModules: getWorkerModules,
      prefixes: [],
      root,
      codeRoot,
      shared,
      clock,
      bwrap: execSync('command -v bwrap', { encoding: 'utf8' }).trim(),
      users,
      proc: false,
    });
    try {
      const text = `import os\ndef map(item): return [os.listdir("/proc"), os.listdir(${JSON.stringify(codeRoot)})]\n`;
      expect(await ask(sandboxes, text)).toEqual([[], ['one']]);
    } finally {
      await sandboxes.close();
    }
  });
});
