import { chmod, readFile, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { type JobView, api } from '@das/contracts';
import { lines, script, clusterForTests, until } from './harness.js';
import { full, parseNodeNumber } from './faults/work.js';

/** Tests that take ten seconds or more run only in `npm test -- --full` and `npm test -- --nightly`. */
const inSlowTier = full ? it : it.skip;

const folder = createTestFolder();
// Scripts run as other users and must be able to write to this folder.
beforeAll(() => chmod(folder, 0o777));
const running = clusterForTests({ nodes: 3, env: { DAS_SCRIPT_WRITE_PATHS: folder } });

/**
 * The beginning of a script, to which each test adds a hook. The hook calls `alive(name)`, which appends `<decision id> <monotonic ms>` to
 * the file `<name>.<node>.<attempt>` every 10 ms, until the file `<name>.go` exists.
 */
const hookScript = [
  'import das, json, os, time',
  'def alive(name):',
  '    place = das.params["folder"] + "/" + name',
  '    with open("%s.%s.%d" % (place, das.node, das.attempt), "a") as out:',
  '        while True:',
  '            out.write("%s %d\\n" % (das.decision_id, time.monotonic() * 1000)); out.flush()',
  '            if os.path.exists(place + ".go"): return',
  '            time.sleep(0.01)',
  'def map(item): return item * 2',
].join('\n');
const go = (name: string): Promise<void> => writeFile(join(folder, `${name}.go`), '');

interface HookRun {
  readonly node: string;
  readonly ids: readonly string[];
  readonly from: number;
  readonly to: number;
}
/** Returns the runs of a hook in the order in which they started. Reads them from the files that the hook has written. */
async function readHookRuns(name: string): Promise<HookRun[]> {
  const files = (await readdir(folder)).filter((file) => file.startsWith(`${name}.node-`));
  const runs = files.map(async (file) => {
    const entries = (await readFile(join(folder, file), 'utf8')).split('\n').filter(Boolean);
    const times = entries.map((line) => Number(line.split(' ')[1]));
    const ids = [...new Set(entries.map((line) => line.split(' ')[0]!))];
    return { node: file.split('.')[1]!, ids, from: Math.min(...times), to: Math.max(...times) };
  });
  return (await Promise.all(runs)).sort((a, b) => a.from - b.from);
}

const submit = (text: string, more: object = {}, node = 1): Promise<JobView> =>
  running.node(node).submit({ code: script(text), input: { range: [0, 20] }, params: { folder }, ...more });
const finalizing = (id: string, node = 1): Promise<JobView> =>
  until(`job ${id} is finalizing`, async () => {
    const view = await running.node(node).view(id);
    expect(view.state).not.toBe('succeeded');
    return view.state === 'finalizing' ? view : undefined;
  });

describe('an outcome with a hook', () => {
  it('is not visible before the hook has ended: no success, no results and no cancellation', async () => {
    const text = `${hookScript}\ndef on_success(results):\n    assert len(results) == 20 and list(results)[:3] == [0, 2, 4]\n    alive("held")\n`;
    const job = await submit(text);
    const view = await finalizing(job.id);
    expect(view).toMatchObject({
      decision: { id: `${job.id}-succeeded`, outcome: 'succeeded' },
      items: { committed: 20 },
    });
    await until('the hook runs', async () => (await readHookRuns('held')).length > 0);
    const unfinished = {
      status: 409,
      problem: { code: 'JOB_UNFINISHED', detail: expect.stringContaining('finalizing') },
    };
    await expect(running.node(2).results(job.id)).rejects.toMatchObject(unfinished);
    await expect(running.node(3).cancel(job.id)).rejects.toMatchObject({
      status: 409,
      problem: { code: 'JOB_FINALIZING' },
    });
    expect((await running.node(2).view(job.id)).state).toBe('finalizing');
    await go('held');
    const ended = await running.waitForEnd(job.id);
    expect([ended.state, ended.hookFailure, ended.decision?.id]).toEqual([
      'succeeded',
      undefined,
      `${job.id}-succeeded`,
    ]);
    expect(await running.node(2).results(job.id)).toBe(lines(20, (n) => n * 2));
    const events = await running.node(2).text(api.followEvents, { job: job.id });
    const states = [...events.matchAll(/"state":"(\w+)"/g)].map(([, state]) => state);
    expect(states).toEqual(['running', 'finalizing', 'succeeded']);
    expect((await readHookRuns('held')).map(({ ids }) => ids)).toEqual([[`${job.id}-succeeded`]]);
  });

  it('passes the final results of main, gather, reduce or map to the hook', async () => {
    const check = (expected: string): string =>
      `\ndef on_success(results):\n    assert list(results) == ${expected}, list(results)\n`;
    const jobs = await Promise.all([
      running.node(1).submit({ code: script(`def main(params): return [1, 2]${check('[1, 2]')}`) }),
      submit(`def map(x): return x\ndef gather(results): return {"sum": sum(results)}${check('[{"sum": 190}]')}`),
      submit(
        `def map(x): yield x % 2, 1\ndef reduce(key, values): return len(values)${check('[{"key": 0, "value": 10}, {"key": 1, "value": 10}]')}`,
      ),
      submit(`def map(x): return 12 // (x - 3)${check('[-4, -6, -12] + [12 // n for n in range(1, 17)]')}`, {
        tolerate: 1,
        retries: 0,
      }),
    ]);
    for (const { id } of jobs)
      expect(await running.waitForEnd(id)).toMatchObject({ state: 'succeeded', decision: { outcome: 'succeeded' } });
    for (const { id } of jobs) expect((await running.node(1).view(id)).hookFailure).toBeUndefined();
  });

  it('passes the failure to on_failure, does not run on_success, and contains the failure', async () => {
    const text = [
      'import das, json',
      'def map(item):',
      '    if item == 7: raise ValueError("bad luck")',
      '    return item',
      'def save(name, what):',
      '    with open(das.params["folder"] + "/" + name, "a") as out: out.write(json.dumps([das.decision_id, what]) + "\\n")',
      'def on_success(results): save("success", None)',
      'def on_failure(error): save("failure", error)',
    ].join('\n');
    const job = await submit(text, { retries: 0 });
    const ended = await running.waitForEnd(job.id);
    expect(ended).toMatchObject({ state: 'failed', failure: { item: 7 }, decision: { id: `${job.id}-failed` } });
    const [line, ...more] = (await readFile(join(folder, 'failure'), 'utf8')).split('\n');
    const [id, error] = JSON.parse(line!) as [string, Record<string, unknown>];
    expect([id, more]).toEqual([`${job.id}-failed`, ['']]);
    expect(error).toEqual(ended.failure);
    expect(error).toMatchObject({ item: 7, itemText: '7', message: expect.stringContaining('bad luck') });
    expect(await readdir(folder)).not.toContain('success');
    await expect(running.node(2).results(job.id)).rejects.toMatchObject({ status: 409 });
  });

  it('does not change if the hook fails or cannot be imported, and the job reports the failure of the hook', async () => {
    const failing = await submit('def map(x): return x\ndef on_success(results): raise KeyError("sink")\n', {
      retries: 1,
    });
    const hookFailure = { message: "on_success failed: KeyError: 'sink'", part: 'hook:0-1~1' };
    expect(await running.waitForEnd(failing.id)).toMatchObject({ state: 'succeeded', hookFailure });
    expect(await running.node(2).results(failing.id)).toBe(lines(20, (n) => n));
    const broken = await submit('import nonsense_module\ndef map(x): return x\ndef on_failure(error): pass\n');
    expect(await running.waitForEnd(broken.id)).toMatchObject({
      state: 'failed',
      failure: { code: 'SCRIPT_IMPORT' },
      hookFailure: { code: 'SCRIPT_IMPORT' },
    });
  });

  it('does not exist for a cancelled job, which runs no hook', async () => {
    const text =
      `${hookScript}\ndef on_failure(error): alive("never")\ndef on_success(results): alive("never")\n`.replace(
        'return item * 2',
        'time.sleep(30)',
      );
    const job = await submit(text, { timeoutMs: 60_000 });
    await until('a part of the job runs', async () => (await running.node(1).liveParts(job.id)).length > 0);
    expect(await running.node(1).cancel(job.id)).toMatchObject({ state: 'cancelled' });
    expect((await running.node(1).view(job.id)).decision).toBeUndefined();
    expect(await readHookRuns('never')).toEqual([]);
  });

  /** Submits a job whose hook runs on a follower. `watcher` is the number of the leader, to which the test sends its requests. */
  const startHook = async (name: string) => {
    const leader = (await running.node(1).leader()).leader!;
    const contact = ['node-1', 'node-2', 'node-3'].find((node) => node !== leader)!;
    const watcher = parseNodeNumber(leader);
    const job = await submit(
      `${hookScript}\ndef on_success(results): alive("${name}")\n`,
      {},
      parseNodeNumber(contact),
    );
    await finalizing(job.id, watcher);
    await until('the hook runs on the contact node', async () =>
      (await readHookRuns(name)).some(({ node }) => node === contact),
    );
    return { job, contact, watcher };
  };
  const waitForSecondRun = (name: string): Promise<unknown> =>
    until('the hook runs again', async () => (await readHookRuns(name)).length > 1);

  inSlowTier('stops its hook on a suspended node before another node runs it', async () => {
    const { job, contact, watcher } = await startHook('frozen');
    const { pid } = running.cluster.getNode(contact);
    process.kill(pid, 'SIGSTOP');
    try {
      await waitForSecondRun('frozen');
    } finally {
      process.kill(pid, 'SIGCONT');
    }
    await go('frozen');
    expect((await running.waitForEnd(job.id, watcher)).state).toBe('succeeded');
    const [first, second] = await readHookRuns('frozen');
    expect([first?.node === contact, second?.node === contact]).toEqual([true, false]);
    expect(second!.from).toBeGreaterThan(first!.to);
  });

  inSlowTier('stops its hook while the lease cannot be renewed, and then runs it again completely', async () => {
    const { job, watcher } = await startHook('disconnected');
    await running.cluster.nats!.kill();
    const hasStopped = async (): Promise<boolean> => {
      const [before] = await readHookRuns('disconnected');
      await new Promise((done) => setTimeout(done, 500));
      const [after] = await readHookRuns('disconnected');
      return before!.to === after!.to;
    };
    await until('the hook has stopped', hasStopped);
    await running.cluster.nats!.restart();
    await waitForSecondRun('disconnected');
    await go('disconnected');
    expect((await running.waitForEnd(job.id, watcher)).state).toBe('succeeded');
    const [first, second, ...more] = await readHookRuns('disconnected');
    expect(more).toEqual([]);
    expect([...first!.ids, ...second!.ids]).toEqual([`${job.id}-succeeded`, `${job.id}-succeeded`]);
    expect(second!.from).toBeGreaterThan(first!.to);
  });

  // This test is the last one, because it kills a node.
  it('runs its hook on another node if the first one is killed, with the same decision and without an overlap', async () => {
    const { job, contact, watcher } = await startHook('moved');
    await running.cluster.getNode(contact).kill('SIGKILL');
    await waitForSecondRun('moved');
    expect((await running.node(watcher).view(job.id)).state).toBe('finalizing');
    await go('moved');
    expect(await running.waitForEnd(job.id, watcher)).toMatchObject({
      state: 'succeeded',
      decision: { id: `${job.id}-succeeded` },
    });
    const [first, second, ...more] = await readHookRuns('moved');
    expect(more).toEqual([]);
    expect([first?.ids, second?.ids]).toEqual([[`${job.id}-succeeded`], [`${job.id}-succeeded`]]);
    expect([first?.node === contact, second?.node === contact]).toEqual([true, false]);
    expect(second!.from).toBeGreaterThan(first!.to);
    expect(await running.node(watcher).results(job.id)).toBe(lines(20, (n) => n * 2));
  });
});
