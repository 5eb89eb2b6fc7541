// @tier release
// @needs system-python
import { chmod, mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import process from 'node:process';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { SystemClock, createId } from '@das/platform';
import { WorkerReaper, Scratch, NotStartedError, type Sandbox, openSandbox } from '@das/sandbox';
import { testNodeLimits } from '@das/sandbox/testing';
import { probeWorker } from '../pool/probe-worker.js';
import { VenvWorkers } from '../pool/venv-workers.js';
import { WorkerPool } from '../pool/worker-pool.js';
import type { StartOptions } from '../pool/start-worker.js';
import type { Runtime } from '../ports/runtime.js';
import { findVenv } from '../python/find-venv.js';
import { PythonRuntime } from '../python/python-runtime.js';
import { VenvRuntime } from '../python/venv-runtime.js';
import { runPython } from '../testing/runtime-parts.js';
import { VenvFolder } from '../testing/venvs.js';
import { uidBase } from '../testing/worker-bench.js';
import { getWorkerModules } from '../python/worker-files.js';

const asRoot = process.getuid?.() === 0;
const interpreter = '/usr/bin/python3';
const python = { path: interpreter, version: '3', prefixes: ['/usr'] };

describe.each(['bwrap', 'landlock', 'none'] as const)('virtual environments in the sandbox %s', (choice) => {
  needs('python');
  if (choice === 'bwrap') needs('bubblewrap');
  let root: string;
  let venvs: VenvFolder;
  let green: string;
  let reaper: WorkerReaper;
  let sandbox: Sandbox;
  let pool: WorkerPool;
  let workers: VenvWorkers;
  beforeAll(async () => {
    const clock = new SystemClock();
    root = createTestFolder();
    await chmod(root, 0o755);
    venvs = await VenvFolder.make();
    green = await venvs.venv('permitted/green');
    reaper = new WorkerReaper(interpreter, uidBase, root, { clock, onUnbounded: () => undefined });
    const scratch = new Scratch(root);
    await scratch.open();
    const start = (runtime: Runtime): Omit<StartOptions, 'launcher'> => ({
      clock,
      createId,
      reaper,
      runtime,
      limits: testNodeLimits,
      scratch,
      onFault: () => undefined,
    });
    sandbox = await openSandbox({
      choice,
      python,
      loadModules: getWorkerModules,
      root,
      codeRoot: join(root, 'code'),
      clock,
      shared: { readable: [join(venvs.root, 'permitted')], writable: [] },
      probe: (launcher) => probeWorker({ ...start(new PythonRuntime(interpreter)), launcher }),
    });
    const { launcher, readable } = sandbox;
    pool = new WorkerPool({ ...start(new PythonRuntime(interpreter)), launcher, slots: 1, atRest: 0 });
    workers = new VenvWorkers(pool, async (folder) => ({ runtime: new VenvRuntime(await findVenv(folder, readable)) }));
  });
  afterAll(async () => {
    await pool.close();
    await sandbox.close();
    await reaper.close();
    await venvs.close();
  });
  let jobs = 0;
  /** Returns the result of the script for item 0, or a list with its failure. */
  const ask = async (folder: string, text: string): Promise<unknown> => {
    const worker = await workers.acquire(folder, { job: `j-${(jobs += 1)}`, generation: 1 });
    const result = await runPython(worker.runtime, text);
    pool.release(worker);
    return result;
  };

  it('provide their packages, interpreter and programs to scripts', async () => {
    const text = `import colours, os, shutil, sys
def map(item): return [colours.NAME, sys.prefix, sys.executable, shutil.which("python3"), os.environ["VIRTUAL_ENV"]]
`;
    const program = join(green, 'bin/python3');
    expect(await ask(green, text)).toEqual(['green', green, program, program, green]);
  });

  it('are read-only for scripts', async () => {
    const text = `import colours\ndef map(item):\n    open(colours.__file__, "a").close()\n    return "written"\n`;
    expect(await ask(green, text)).toMatchObject([{ message: expect.stringMatching(/Read-only|Permission/) }]);
  });

  it('do not weaken the sandbox', async () => {
    const text = `import os, socket\ndef map(item):\n    socket.socket(socket.AF_INET)\n    return os.listdir("/root")\n`;
    const refusal = { message: expect.stringMatching(/address family not supported/i) };
    expect(await ask(green, text)).toMatchObject([choice === 'none' ? {} : refusal]);
  });

  const wrapper = async (text: string): Promise<string> => {
    const folder = await venvs.venv(`permitted/${createId()}`);
    const name = folder.slice(venvs.root.length + 1);
    await venvs.write(`${name}/bin/python3`, `#!/bin/sh\n${text}\n`, 0o755);
    return folder;
  };

  it('are rejected with the message of an interpreter that is too old', async () => {
    // The fifth argument of the interpreter is the program text of the bootstrap.
    const pretend = `exec ${interpreter} -I -c 'import sys; sys.version_info = (3, 8, 1); exec(sys.argv[1])' "$5"`;
    await expect(ask(await wrapper(pretend), 'def map(item): return 1\n')).rejects.toMatchObject({
      failure: 'VENV_UNAVAILABLE',
      message: expect.stringMatching(/cannot run scripts: it is Python 3\.8\.1, and 3\.9 or newer is needed$/),
    });
  });

  it('are rejected with the message of the system if their interpreter is not executable', async () => {
    const folder = await wrapper('');
    await chmod(join(folder, 'bin/python3'), 0o644);
    let refusal: unknown;
    // If a worker exits before its streams are connected, the reason is unknown and NotStartedError is thrown. A job would then try again,
    // so this test also tries again.
    do refusal = await ask(folder, 'def map(item): return 1\n').catch((error: unknown) => error);
    while (refusal instanceof NotStartedError);
    expect(refusal).toMatchObject({
      failure: 'VENV_UNAVAILABLE',
      message: expect.stringMatching(/cannot run scripts: .*Permission denied/),
    });
  });

  it('never run outside the sandbox of scripts', async () => {
    const reached = join(root, 'reached');
    await mkdir(reached, { recursive: true });
    await chmod(reached, 0o777);
    const folder = await wrapper(`id -u > ${reached}/${choice} 2>/dev/null; exec ${interpreter} "$@"`);
    await ask(folder, 'def map(item): return 1\n').catch(() => undefined);
    const said = await readFile(join(reached, choice), 'utf8').catch(() => '');
    // The interpreter writes its user ID to the file. In a sandbox, it cannot write there, so the file does not exist.
    expect(said === '' ? 'nowhere' : Number(said) === process.getuid?.() && asRoot ? 'as root' : 'as a script').toBe(
      choice === 'none' ? 'as a script' : 'nowhere',
    );
  });

  it('are rejected if scripts cannot read them, even if the node can', async () => {
    const outside = await venvs.venv('outside');
    const answer = ask(outside, 'import colours\ndef map(item): return colours.NAME\n');
    if (choice === 'none') expect(await answer).toBe('outside');
    else
      await expect(answer).rejects.toMatchObject({
        failure: 'VENV_UNAVAILABLE',
        hint: expect.stringContaining('DAS_SCRIPT_READ_PATHS'),
      });
  });
});
