// @tier ci
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import type { JobView } from '@das/contracts';
import { type Ended, runDasLine, startLine, withoutWaitNotes } from '../support/command-line.js';
import { dasProgram, clusterForTests, shared, until } from '../support/harness.js';
import { requestOverBus } from '../support/bus-requests.js';
import { findProcesses } from '../support/processes.js';

/** Prints the numbers from 1 to `$1`, one every `$2` seconds. */
const count = 'i=0; while [ $i -lt $1 ]; do i=$((i+1)); echo "count $i"; sleep $2; done';
const counter = (times: number, pauseS: number): string[] => [
  'sh',
  '-c',
  count,
  'count',
  String(times),
  String(pauseS),
];
const numbers = (times: number): string => Array.from({ length: times }, (_, i) => `count ${i + 1}\n`).join('');

describe('a command that runs once', () => {
  const folder = createTestFolder();
  const running = clusterForTests(shared.threeNodes);

  const toTuple = ({ code, stdout, stderr }: Ended) => [code, stdout, withoutWaitNotes(stderr)] as const;
  const run = async (line: string) => toTuple(await runDasLine(running, folder, line));
  const runInShell = async (line: string) => toTuple(await startLine(running, folder, line).ended);
  const submit = (words: readonly string[], node?: string, more: object = {}): Promise<JobView> =>
    running
      .node(1)
      .submit({ command: { words, once: true, ...more }, ...(node !== undefined && { placement: { name: [node] } }) });
  const read = async (id: string, query = '?follow', node = 2): Promise<string> =>
    (await running.node(node).raw(`/v1/jobs/${id}/output${query}`)).text();
  const ask = async <T>(verb: string, body: object): Promise<T> =>
    (await requestOverBus(running, `jobs.${verb}`, body)).json<T>();

  it('reads standard input with --stdin', async () => {
    const line = 'seq 1 300000 | das exec --stdin -- sh -c "wc -l; exit 3"';
    expect(await runInShell(line)).toEqual([3, '300000\n', '']);
  });

  it('has the output, the streams and the exit code of the command', async () => {
    expect(await runInShell(`das exec -- sh -c 'echo out; echo err >&2; exit 3'`)).toEqual([3, 'out\n', 'err\n']);
    expect(await run(`das exec -- sh -c 'kill -9 $$'`)).toEqual([137, '', '']);
    expect((await run('das exec --node node-9 -- true'))[0]).toBe(125);
    const large = await runInShell('das exec -- head -c 20000000 /dev/zero | sha256sum');
    expect(large).toEqual(await runInShell('head -c 20000000 /dev/zero | sha256sum'));
  });

  it('runs on every node of a shell loop, which keeps its standard input', async () => {
    await writeFile(join(folder, 'nodes'), 'node-1\nnode-2\nnode-3\n');
    const loop = `while read n; do das exec --node $n -- printenv DAS_NODE; done < nodes`;
    expect(await runInShell(loop)).toEqual([0, 'node-1\nnode-2\nnode-3\n', '']);
    const [code, out, err] = await run(`das exec --each -- sh -c 'echo on $DAS_NODE; test $DAS_NODE != node-2'`);
    expect({ code, err, out: out.split('\n').sort() }).toEqual({
      code: 1,
      err: 'note: node-2: exit code 1\n',
      out: ['', 'node-1: on node-1', 'node-2: on node-2', 'node-3: on node-3'],
    });
  });

  it('can be started, followed and stopped by command line, REST and the bus', async () => {
    const [, printed] = await run(
      `das exec --node node-3 --detach -- ${counter(5, 0.3)
        .map((w) => `'${w}'`)
        .join(' ')}`,
    );
    const id = printed.trim();
    await until('the command has written output', async () => (await read(id, '')) !== '');
    expect(await run(`das logs -f ${id}`)).toEqual([0, numbers(5), '']);
    expect(await running.node(2).view(id)).toMatchObject({
      state: 'succeeded',
      command: { exitCode: 0, node: 'node-3' },
    });
    // Clients that begin to read late still get all output, from the first byte or from the requested one.
    expect(await read(id)).toEqual(numbers(5));
    expect(await read(id, '?stream=stdout&from=8')).toEqual(numbers(5).slice(8));
    expect(await read(id, '?stream=stderr')).toBe('');
    const bare = await ask<JobView>('submit', { command: { words: counter(3, 0.2), once: true } });
    let text = '';
    for (let from = '0', end: string | undefined; end === undefined;) {
      const request = { job: bare.id, from: Number(from), waitMs: 5_000 };
      const page = await requestOverBus(running, 'jobs.output', request);
      text += page.text;
      from = page.headers['das-next']!;
      end = page.headers['das-end'] || undefined;
    }
    expect(text).toBe(numbers(3));
    const endless = await submit(counter(1_000, 0.2), 'node-2');
    await until('the command runs', async () => (await read(endless.id, '')) !== '');
    expect(await ask('cancel', { job: endless.id })).toMatchObject({ state: 'cancelled' });
    expect(await read(endless.id)).toMatch(/^count 1\n/);
    expect(await running.node(1).view(endless.id)).toMatchObject({ command: { signal: 'SIGTERM' } });
  });

  it('is stopped by Ctrl-C together with all of its processes, even if they ignore SIGTERM', async () => {
    const mark = `das-exec-${process.pid}`;
    const stubborn = `trap "" TERM; (setsid sh -c "trap \\"\\" TERM; sleep 100; : ${mark}" &); echo started; sleep 100; : ${mark}`;
    const exec = startLine(
      running,
      folder,
      `exec "${process.execPath}" "${dasProgram}" exec --grace 500ms -- sh -c '${stubborn}'`,
    );
    await until('the command has started', async () => exec.stdout() === 'started\n');
    exec.child.kill('SIGINT');
    expect((await exec.ended).code).toBe(137);
    await until('all processes have ended', async () => findProcesses('cmdline', `; : ${mark}`).length === 0);
  });
});
