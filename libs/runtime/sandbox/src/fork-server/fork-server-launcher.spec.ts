// @tier ci
// @needs system-python
import { readFileSync } from 'node:fs';
import { chmod, mkdir, readdir, rm, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import process from 'node:process';
import { createTestFolder } from '@das/testing/folder';
import { FakeClock, flushPromises, isRunning, until } from '@das/testing';
import { needs } from '@das/testing/run';
import { testNodeLimits } from '../testing/index.js';
import { NotStartedError } from '../launch/errors.js';
import { compileModules, readSandboxModules } from '../launch/program-files.js';
import type { LaunchedProcess } from '../launch/launcher.js';
import { ForkServerSockets } from './fork-server-sockets.js';
import { ForkServerLauncher } from './fork-server-launcher.js';

const python = '/usr/bin/python3';
const loadModules = (interpreter: string) => compileModules(interpreter, readSandboxModules());

const readChildren = (pid: number): number[] =>
  readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').filter(Boolean).map(Number);
describe('the fork server', () => {
  needs('python');
  let clock: FakeClock;
  let root: string;
  let forkServer: ForkServerLauncher;
  let marks = 0;
  beforeEach(async () => {
    clock = new FakeClock();
    root = createTestFolder();
    await mkdir(join(root, 'w-1'));
    open(python);
  });
  afterEach(async () => {
    await forkServer.close();
    const left = await readdir(root);
    expect(left.filter((name) => name.startsWith('.n-'))).toEqual([]);
    expect(clock.pending).toBe(0);
  });
  const open = (interpreter: string, at = root): void => {
    forkServer = new ForkServerLauncher({ interpreter, loadModules, root: at, clock });
  };
  const launch = (): Promise<LaunchedProcess> => {
    const context = {
      folder: join(root, 'w-1'),
      mark: `mark-${(marks += 1)}`,
      limits: testNodeLimits,
      account: undefined,
    };
    return forkServer.launch({ file: python, args: [], env: { LANG: 'C.UTF-8' }, forkable: true }, context);
  };
  const interpreter = async (text: string): Promise<string> => {
    const path = join(root, 'python');
    await writeFile(path, text);
    await chmod(path, 0o755);
    return path;
  };

  it('forks processes that can be killed', async () => {
    const worker = await launch();
    expect(isRunning(worker.pid)).toBe(true);
    worker.signal('SIGKILL');
    expect(await worker.exited).toEqual({ code: null, signal: 'SIGKILL' });
  });

  it('reports the exit of a worker whose channel was closed', async () => {
    const worker = await launch();
    worker.channel.destroy();
    expect(await worker.exited).toEqual({ code: 70, signal: null });
  });

  it('reports that it cannot be started, and the next launch tries again', async () => {
    const path = join(root, 'python');
    open(path);
    await expect(launch()).rejects.toThrow(NotStartedError);
    await expect(launch()).rejects.toThrow(NotStartedError);
    await symlink(python, path);
    const worker = await launch();
    expect(isRunning(worker.pid)).toBe(true);
    // Delete the interpreter and kill the fork server. The next launch must start a new fork server, which fails without the interpreter.
    await rm(path);
    process.kill((await forkServer.getPid()) ?? 0, 'SIGKILL');
    await worker.exited;
    await expect(launch()).rejects.toThrow(/ENOENT/);
    expect((await readdir(root)).filter((name) => name.startsWith('.n-'))).toEqual([]);
  });

  it('reports the reason if it exits immediately', async () => {
    open(await interpreter(`#!/bin/sh\n[ "$2" = -S ] && exec ${python} "$@"\necho "no such library" >&2\nexit 3\n`));
    await expect(launch()).rejects.toThrow(/fork server ended \(exit code 3\): no such library/);
    await expect(launch()).rejects.toThrow(NotStartedError);
  });

  it('reports that it cannot create its socket', async () => {
    const deleted = createTestFolder();
    await rm(deleted, { recursive: true });
    open(python, deleted);
    await expect(launch()).rejects.toThrow(/could not be started: .*ENOENT/);
  });

  it('leaves no handle open if it cannot listen', async () => {
    const occupied = join(root, '.n-taken');
    await mkdir(occupied);
    const handles = (await readdir('/proc/self/fd')).length;
    await expect(ForkServerSockets.listen(root, 'taken')).rejects.toThrow(/EADDRINUSE/);
    await flushPromises();
    expect((await readdir('/proc/self/fd')).length).toBe(handles);
    await rm(occupied, { recursive: true });
  });

  it('is replaced after an invalid message', async () => {
    open(await interpreter(`#!/bin/sh\n[ "$2" = -S ] && exec ${python} "$@"\necho hello\nexec sleep 1000\n`));
    await expect(launch()).rejects.toThrow(/fork server ended \(SIGKILL\)/);
  });

  it('is replaced after a kill, which also stops its workers', async () => {
    const worker = await launch();
    const first = await forkServer.getPid();
    process.kill(first ?? 0, 'SIGKILL');
    expect(await worker.exited).toEqual({ code: null, signal: 'SIGKILL' });
    expect(isRunning((await launch()).pid)).toBe(true);
    expect(await forkServer.getPid()).not.toBe(first);
    await until(() => !isRunning(worker.pid));
  });

  it('survives a fork that the machine rejects', async () => {
    const refusing = [
      `#!${python} -I`,
      'import os, sys',
      `if sys.argv[2] == "-S": os.execv("${python}", ["${python}", *sys.argv[1:]])`,
      'real, calls = os.fork, []',
      'def fork():',
      '    calls.append(1)',
      '    if len(calls) == 2: raise BlockingIOError(11, "too many processes")',
      '    return real()',
      'os.fork = fork',
      'text, sys.argv = sys.argv[5], ["-c", *sys.argv[6:]]',
      'exec(text, {"__name__": "__main__"})',
    ];
    open(await interpreter(`${refusing.join('\n')}\n`));
    const first = await launch();
    await expect(launch()).rejects.toThrow(/too many processes/);
    expect(isRunning(first.pid)).toBe(true);
    expect(isRunning((await launch()).pid)).toBe(true);
  });

  it('leaves no process and no stream of a worker that connected too late', async () => {
    await launch();
    const pid = (await forkServer.getPid()) ?? 0;
    const before = readChildren(pid);
    process.kill(pid, 'SIGSTOP');
    const late = launch();
    late.catch(() => undefined);
    while (clock.pending === 0) await flushPromises();
    clock.advance(600_000);
    await expect(late).rejects.toThrow(/did not connect/);
    process.kill(pid, 'SIGCONT');
    // The fork server handles requests in order. When this worker runs, the fork server has therefore also handled the request that timed
    // out.
    const next = await launch();
    await until(() => readChildren(pid).length === before.length + 1);
    expect(readChildren(pid)).toContain(next.pid);
  });

  it('is killed by a close while it is suspended', async () => {
    const worker = await launch();
    process.kill((await forkServer.getPid()) ?? 0, 'SIGSTOP');
    const closing = forkServer.close();
    while (clock.pending === 0) await flushPromises();
    clock.advance(2_000);
    await closing;
    await until(() => !isRunning(worker.pid));
    await expect(launch()).rejects.toThrow(/is closed/);
  });
});
