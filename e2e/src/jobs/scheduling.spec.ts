// @tier ci
// What the cluster does for a job without any option: the sizes of parts, speculative attempts, warm workers, and the report.
import { api } from '@das/contracts';
import { createTestFolder } from '@das/testing/folder';
import { runDas } from '../support/command-line.js';
import { Gate } from '../support/gate.js';
import { clusterForTests, lines, parseLines, script, shared, sleepy, until, writeFiles } from '../support/harness.js';

const running = clusterForTests(shared.twoNodes);
const folder = createTestFolder();
const das = async (line: string) => (await runDas(running, folder, ...line.split(' '))).stdout.trim();

it('parts begin with one item, and grow when the items prove to be quick', async () => {
  const { id } = await running.runJob({ code: script('def map(item): return item'), input: { range: [0, 3_000] } });
  const sizes = (await running.node(1).parts(id))
    .sort((one, other) => one.from - other.from)
    .map(({ from, to }) => to - from);
  expect(sizes[0]).toBe(1);
  expect(Math.max(...sizes)).toBeGreaterThan(30);
});

it('a straggler gets a speculative attempt in the sandbox, but not in a workspace job', async () => {
  using gate = new Gate();
  const rest = running.node(1);
  const last = 11;
  await writeFiles(folder, { 'slow.py': gate.createJob(last).code.text });
  const submit = async (flags: string): Promise<string> => {
    const id = await das(`run slow.py --detach --range 0:${last + 1} --set items-per-part=1 ${flags}`);
    await until('only the last item is left', async () => (await rest.view(id)).items.committed === last);
    return id;
  };
  const countLive = async (id: string): Promise<number> =>
    (await rest.parts(id)).flatMap(({ attempts }) => attempts).filter(({ state }) => state === 'live').length;

  // The item of the workspace job is older, so it would get its speculative attempt first.
  const workspaceJob = await submit('--no-sandbox');
  const sandboxed = await submit(`--sandbox --read ${gate.folder}`);
  await until('the item in the sandbox runs twice', async () => (await countLive(sandboxed)) === 2);
  expect(await countLive(workspaceJob)).toBe(1);

  gate.open();
  for (const id of [workspaceJob, sandboxed]) {
    await running.waitForEnd(id);
    expect(await rest.results(id)).toBe(lines(last + 1, (item) => item * 2));
  }
});

it('a worker in the sandbox stays warm for the parts of its job, and serves no other job', async () => {
  const parts = 20;
  const code = script(`import os
worker = os.urandom(8).hex()
def map(item):
    try: return open("${running.cluster.tokenFile}").read() and "has read the token"
    except OSError: return worker`);
  const listWorkers = async (): Promise<string[]> => {
    const { id } = await running.runJob({ code, input: { range: [0, parts] }, itemsPerPart: 1 });
    return [...new Set(parseLines<string>(await running.node(1).results(id)))];
  };
  const first = await listWorkers();
  const second = await listWorkers();
  expect(first).not.toContain('has read the token');
  expect(first.length).toBeLessThan(parts / 2);
  expect(second.filter((worker) => first.includes(worker))).toEqual([]);
});

it('the report says where the time of all slots went', async () => {
  const { id } = await running.runJob({ code: script(sleepy(0.2)), input: { range: [0, 8] } });
  const { shares, slots, wallMs } = await running.node(2).call(api.getReport, { job: id });
  expect(Math.abs(shares.reduce((sum, { ms }) => sum + ms, 0) - slots * wallMs)).toBeLessThanOrEqual(1);
  expect(shares.find(({ kind }) => kind === 'code')?.ms).toBeGreaterThan(800);
  expect(await das(`job ${id} --report`)).toMatch(/your code/i);
});
