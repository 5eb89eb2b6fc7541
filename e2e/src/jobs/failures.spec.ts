// @tier ci
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { api } from '@das/contracts';
import { readJobId, runDas } from '../support/command-line.js';
import { script, clusterForTests, shared, parseLines } from '../support/harness.js';

const folder = createTestFolder();
const running = clusterForTests(shared.threeNodes);
const das = (line: string) => runDas(running, folder, ...line.split(' '));

describe('a job with failed items', () => {
  it('runs all items, and reports which files failed and the results of the others', async () => {
    const names = Array.from({ length: 299 }, (_, n) => `${String(n).padStart(3, '0')}.txt`);
    const bad = names.filter((_, n) => n % 10 === 4);
    await mkdir(join(folder, 'notes'));
    await Promise.all(names.map((name) => writeFile(join(folder, 'notes', name), bad.includes(name) ? 'x' : '7')));
    await writeFile(join(folder, 'read.py'), 'def map(file):\n    return int(file["text"])\n');
    const { code, stderr } = await das('run read.py --files notes --retries 2');
    expect([code, stderr]).toEqual([1, expect.stringContaining('das failures')]);
    const id = readJobId({ stderr });
    const partial = parseLines<{ item: number; value: number }>((await das(`results ${id} --partial`)).stdout);
    expect(partial.map(({ item }) => item)).toEqual(names.flatMap((name, n) => (bad.includes(name) ? [] : [n])));
    expect(partial.every(({ value }) => value === 7)).toBe(true);
    const failed = parseLines<{ input: { name: string } }>((await das(`failures ${id} --json`)).stdout);
    expect(failed.map(({ input }) => input.name.split('/').at(-1))).toEqual(bad);
    expect((await das(`failures ${id}`)).stdout).toMatch(
      /^30 items: ValueError: invalid literal.*\n {2}at: items 5, 15, 25, 35, 45, …/,
    );
  });

  it('shows the failed item in its timeline, and explains the time of all slots', async () => {
    const text = 'def map(n):\n    return 1 // n\n';
    const options = { input: { range: [0, 20] }, retries: 0, tolerate: 1 };
    const job = await running.runJob({ code: script(text), ...options });
    const { spans, counts } = await running.node(2).call(api.getTimeline, { job: job.id });
    expect([counts.failed, spans.item[spans.out.indexOf('failed')]]).toEqual([1, 0]);
    const { shares, slots, wallMs } = await running.node(2).call(api.getReport, { job: job.id });
    expect(slots).toBeGreaterThan(0);
    expect(Math.abs(shares.reduce((sum, { ms }) => sum + ms, 0) - slots * wallMs)).toBeLessThanOrEqual(1);
  });

  it('ends early if no item succeeds', async () => {
    const text = 'def map(n):\n    print("called")\n    return undefined_name(n)\n';
    const job = await running.runJob({ code: script(text), input: { range: [0, 1_000_000] } });
    expect(job.failure?.hint).toContain('none succeeded');
    const calls = (await das(`logs ${job.id}`)).stdout.split('\n').length;
    expect(calls).toBeGreaterThan(20);
    expect(calls).toBeLessThan(1_000);
    const { groups, more } = await running.node(2).call(api.listFailures, { job: job.id });
    expect([groups.map(({ error }) => error), more]).toEqual([['NameError'], 0]);
  });

  it('stops as soon as too many items failed, with --halt', async () => {
    await writeFile(join(folder, 'first.py'), 'def map(n):\n    return 1 // n\n');
    const command = 'run first.py --range 0:500 --set items-per-part=1 --retries 1 --halt soon --json';
    const { code, stderr } = await das(command);
    const job = parseLines<{ items?: { committed: number } }>(stderr).at(-1);
    expect([code, (job?.items?.committed ?? 500) < 400]).toEqual([1, true]);
  });
});
