// @tier release
import { execFile } from 'node:child_process';
import { chmod, mkdir, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { api } from '@das/contracts';
import { createTestFolder } from '@das/testing/folder';
import { startLine } from '../support/command-line.js';
import { clusterForTests, script, until, writeFiles } from '../support/harness.js';
import { createVenv } from '../support/venv.js';

const text = `import colours, sys, time
def map(item):
    time.sleep(0.02)
    return [colours.NAME, sys.prefix]
def gather(results): return [list(results)[0], len(results)]
`;

describe('jobs with a virtual environment', () => {
  const folder = createTestFolder();
  const green = join(folder, 'permitted', 'green');
  beforeAll(async () => {
    await chmod(folder, 0o755);
    await mkdir(join(folder, 'permitted'));
    await mkdir(join(folder, 'project'));
    await createVenv(green);
  });
  const running = clusterForTests({
    sandbox: true,
    nodes: 2,
    slots: 1,
    env: {
      DAS_SCRIPT_READ_PATHS: join(folder, 'permitted'),
      DAS_ALLOW_READ: join(folder, 'project'),
      DAS_ALLOW_OWN: 'false',
      // A new leader waits so long for further nodes before it fails a job that no node can run.
      DAS_HEARTBEAT_TIMEOUT_MS: '5000',
    },
  });
  const job = (venv: string, items: number) => ({
    code: script(text),
    venv,
    input: { range: [0, items] as const },
    itemsPerPart: 2,
  });

  /** Returns the nodes that have committed a part of the job. */
  const listNodes = async (id: string): Promise<string[]> => {
    const attempts = (await running.node(1).parts(id)).flatMap((part) => part.attempts);
    return [...new Set(attempts.filter(({ state }) => state === 'committed').map(({ node }) => node))].sort();
  };

  /**
   * Returns whether the events of the job contain a text. If the job still runs, waits until an event contains the text or the job ends.
   */
  const hasEvent = async (id: string, words: string): Promise<boolean> => {
    const end = new AbortController();
    try {
      const { body } = await running.node(2).open(api.followEvents, { job: id }, { signal: end.signal });
      let received = '';
      for await (const chunk of body!.pipeThrough(new TextDecoderStream())) {
        received += chunk;
        if (received.includes(words)) return true;
      }
      return false;
    } finally {
      end.abort();
    }
  };

  it('use its interpreter and packages on every node, both in steps and in map parts', async () => {
    for (const node of ['node-1', 'node-2']) {
      const ended = await running.runJob({ ...job(green, 10), placement: { name: [node] } });
      expect(ended).toMatchObject({ state: 'succeeded', venv: green });
      expect(await running.node(2).results(ended.id)).toBe(`${JSON.stringify(['green', green])}\n10\n`);
      expect(await listNodes(ended.id)).toEqual([node]);
    }
  });

  describe('on the command line', () => {
    const project = join(folder, 'project');
    const run = (line: string) => startLine(running, project, `PATH=/usr/bin:/bin; ${line}`).ended;
    beforeAll(() =>
      writeFiles(project, {
        'prefix.py': 'import sys\ndef main(params): return sys.prefix\n',
        'wheel/shades.py': 'N = 2\n',
      }),
    );

    it('never get the active environment without --set venv', async () => {
      const { code, stdout } = await run(`VIRTUAL_ENV=${green} das run prefix.py`);
      expect([code, stdout]).toEqual([0, expect.not.stringContaining(green)]);
    });

    it('get no other folder through pyvenv.cfg, but those that they request', async () => {
      await writeFiles(await createVenv(join(project, 'forged')), { 'pyvenv.cfg': `home = ${project}/bin\n` });
      expect((await run('das run prefix.py --set venv=forged')).stderr).toContain('scripts may not read the Python');
      await createVenv(join(project, 'own'));
      await writeFiles(project, {
        'list.py': `import colours, os\ndef main(params): return sorted(os.listdir("${project}"))\n`,
      });
      expect((await run('das run list.py --set venv=own --read wheel')).stdout).toBe('"own"\n"wheel"\n');
    });
  });

  it.each([green, undefined])('can require the version of Python, with the environment %s', async (venv) => {
    const [{ python = '' } = {}] = (await running.node(1).call(api.listNodes, {})).nodes;
    const submit = (version: string) =>
      running.node(1).submit({ code: script('def main(): return 1'), venv, python: version });
    const own = venv ? (await promisify(execFile)(join(venv, 'bin/python3'), ['-V'])).stdout.slice(7).trim() : python;
    const { id } = await submit(own.replace(/\.\d+$/, ''));
    expect(await running.waitForEnd(id)).toMatchObject({ state: 'succeeded' });
    const words = (node: string): string => `${node}: the script would run with Python ${own}, not 3.1`;
    await expect(submit('3.1')).rejects.toMatchObject({
      problem: {
        code: 'PYTHON_UNAVAILABLE',
        field: 'python',
        detail: `no node has the required Python: ${words('node-1')}; ${words('node-2')}`,
      },
    });
  });

  it('are rejected if scripts may not read it, with the name of each node and of the setting', async () => {
    const outside = await createVenv(join(folder, 'outside'));
    const words = (node: string): string => `${node}: scripts may not read the virtual environment ${outside}`;
    await expect(running.node(2).submit(job(outside, 1))).rejects.toMatchObject({
      status: 400,
      problem: {
        code: 'VENV_UNAVAILABLE',
        field: 'venv',
        hint: expect.stringContaining(`--allow-read ${outside}`),
        detail: `no node can use the virtual environment: ${words('node-2')}; ${words('node-1')}`,
      },
    });
  });

  it('wait and report the reason after the environment was deleted on all nodes', async () => {
    const gone = await createVenv(join(folder, 'permitted', 'gone'));
    const { id } = await running.node(1).submit(job(gone, 100_000));
    // Wait until both nodes have committed a part. Their workers have then imported the package, so they do not fail with an import error
    // when the environment disappears.
    await until('both nodes run the job', async () => (await listNodes(id)).length === 2);
    await rename(gone, join(folder, 'away'));
    await until(
      'the events contain the reason',
      async () => (await hasEvent(id, 'no node can run this job now')) || undefined,
    );
    expect(await running.node(2).view(id)).toMatchObject({ state: 'running' });
    await running.node(1).cancel(id);
  });

  it('fail with a readable message if the environment was deleted before any node used it', async () => {
    const gone = await createVenv(join(folder, 'permitted', 'never'));
    const gate = join(folder, 'permitted', 'gate');
    const waiting = `import os, time\ndef map(item):\n    while not os.path.exists(item): time.sleep(0.02)\n`;
    const blocker = { code: script(waiting), input: { items: [gate, gate] }, itemsPerPart: 1 };
    const { id: first } = await running.node(1).submit(blocker);
    await until('every slot is taken', async () => (await running.node(1).parts(first)).length === 2);
    const { id } = await running.node(1).submit(job(gone, 10));
    await rename(gone, join(folder, 'never'));
    await writeFile(gate, '', { mode: 0o644 });
    const { state, failure } = await running.waitForEnd(id);
    expect([state, failure?.code, failure?.hint]).toEqual([
      'failed',
      'VENV_UNAVAILABLE',
      expect.stringContaining('python3 -m venv'),
    ]);
    // If a node read the folder while it was being renamed, its message does not contain `there is no folder`.
    for (const node of ['node-1', 'node-2'])
      expect(failure?.message).toMatch(new RegExp(`${node}: (there is no folder )?${gone}`));
  });
});
