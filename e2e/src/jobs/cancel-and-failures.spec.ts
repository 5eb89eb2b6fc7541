// @tier ci
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { api } from '@das/contracts';
import { createTestFolder } from '@das/testing/folder';
import { readJobId, runDas } from '../support/command-line.js';
import { Gate } from '../support/gate.js';
import { script, clusterForTests, shared, until, parseLines } from '../support/harness.js';
import { findProcesses } from '../support/processes.js';

const running = clusterForTests(shared.twoNodes);
const folder = createTestFolder();
const das = (line: string) => runDas(running, folder, ...line.split(' '));

describe('a cancellation', () => {
  it('stops all processes, can be repeated, and is rejected after the job has ended', async () => {
    const marker = `das-cancel-${process.pid}-${Date.now()}`;
    const text = `import os, subprocess, time\ndef map(x):\n    subprocess.Popen(["sleep", "300"], env={"MARK": "${marker}"})\n    time.sleep(300)\n`;
    const job = await running
      .node(1)
      .submit({ code: script(text), input: { range: [0, 4] }, itemsPerPart: 1, timeoutMs: 300_000 });
    await until('the child processes run', async () => findProcesses('environ', marker).length >= 4);
    const view = await running.node(2).cancel(job.id);
    expect(view.state).toBe('cancelled');
    await until('the child processes have exited', async () => findProcesses('environ', marker).length === 0);
    expect((await running.node(1).cancel(job.id)).state).toBe('cancelled');
    const done = await running.runJob({ code: script('def map(x):\n    return x\n'), input: { items: [1] } });
    await expect(running.node(2).cancel(done.id)).rejects.toMatchObject({
      status: 409,
      problem: { code: 'JOB_ENDED' },
    });
    await expect(running.node(2).results(job.id)).rejects.toMatchObject({ status: 409 });
  });
});

describe('a script that fails', () => {
  it('fails the job with the traceback, the number of the item and the beginning of the item', async () => {
    const text =
      'def check(item):\n    if item["n"] == 4711:\n        raise ValueError("bad luck")\n    return item["n"]\n\ndef map(item):\n    return check(item)\n';
    const input = Array.from({ length: 6_000 }, (_, n) => `{"n": ${n}, "name": "item ${n}"}\n`).join('');
    const job = await running.node(1).upload({ code: script(text, 'luck.py'), input: { format: 'ndjson' } }, input);
    const { state, failure } = await running.waitForEnd(job.id);
    expect(state).toBe('failed');
    expect(failure).toMatchObject({ item: 4711, message: expect.stringContaining('ValueError: bad luck') });
    expect(failure?.itemText).toContain('"name":"item 4711"');
    expect(failure?.traceback).toContain('File "luck.py", line 3, in check');
    expect(failure?.traceback).not.toContain('das_worker');
  });

  it('does not fail the job within `tolerate`, and the results contain the error in place of the item', async () => {
    const text = 'def map(item):\n    return 10 // item\n';
    const job = await running.runJob({ code: script(text), input: { items: [1, 0, 2] }, tolerate: '40%', retries: 1 });
    expect(job).toMatchObject({ state: 'succeeded', items: { committed: 2, failed: 1 } });
    const [first, second, third] = parseLines(await running.node(2).results(job.id));
    expect({ first, third }).toEqual({ first: 10, third: 5 });
    expect(second).toMatchObject({ $error: { message: expect.stringContaining('ZeroDivisionError') } });
  });
});

describe('a running job', () => {
  it('returns its results only with `follow`', async () => {
    using gate = new Gate();
    const job = await running.node(1).submit({ ...gate.createJob(30), input: { range: [0, 60] }, itemsPerPart: 2 });
    await expect(running.node(2).results(job.id)).rejects.toMatchObject({
      status: 409,
      problem: { code: 'JOB_UNFINISHED' },
    });
    const followed = await running.node(2).open(api.followResults, { job: job.id });
    gate.open();
    expect(await followed.text()).toBe(Array.from({ length: 60 }, (_, n) => `${n * 2}\n`).join(''));
  });
});

it('a job with failed items runs all items, and reports which files failed and the results of the others', async () => {
  const names = Array.from({ length: 69 }, (_, n) => `${String(n).padStart(3, '0')}.txt`);
  const bad = names.filter((_, n) => n % 10 === 4);
  await mkdir(join(folder, 'notes'));
  await Promise.all(names.map((name) => writeFile(join(folder, 'notes', name), bad.includes(name) ? 'x' : '7')));
  await writeFile(join(folder, 'read.py'), 'def map(file):\n    return int(file["text"])\n');
  const { code, stderr } = await das('run read.py --files notes --retries 2');
  expect({ code, stderr }).toEqual({ code: 1, stderr: expect.stringContaining('das failures') });
  const id = readJobId({ stderr });
  const partial = parseLines<{ item: number; value: number }>((await das(`results ${id} --partial`)).stdout);
  expect(partial.map(({ item }) => item)).toEqual(names.flatMap((name, n) => (bad.includes(name) ? [] : [n])));
  expect(partial.every(({ value }) => value === 7)).toBe(true);
  const failed = parseLines<{ input: { name: string } }>((await das(`failures ${id} --json`)).stdout);
  expect(failed.map(({ input }) => input.name.split('/').at(-1))).toEqual(bad);
  expect((await das(`failures ${id}`)).stdout).toMatch(
    /^7 items: ValueError: invalid literal.*\n {2}at: items 5, 15, 25, 35, 45, …/,
  );
});
