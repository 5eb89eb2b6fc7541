// @tier always
// @also split
import { readFile, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { api } from '@das/contracts';
import { lines, script, clusterForTests, shared, until } from './harness.js';
import { controlHooks, hookScript } from './hooks.js';

const running = clusterForTests(shared.scriptFolders);
const { release, readHookRuns, submit, waitForFinalizing } = controlHooks(running);

describe('an outcome with a hook', () => {
  it('is not visible before the hook has ended: no success, no results and no cancellation', async () => {
    const text = `${hookScript}\ndef on_success(results):\n    assert len(results) == 20 and list(results)[:3] == [0, 2, 4]\n    alive("held")\n`;
    const job = await submit(text);
    const view = await waitForFinalizing(job.id);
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
    await release('held');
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
    const [line, ...more] = (await readFile(join(running.scriptFolder, 'failure'), 'utf8')).split('\n');
    const [id, error] = JSON.parse(line!) as [string, Record<string, unknown>];
    expect([id, more]).toEqual([`${job.id}-failed`, ['']]);
    expect(error).toEqual(ended.failure);
    expect(error).toMatchObject({ item: 7, itemText: '7', message: expect.stringContaining('bad luck') });
    expect(await readdir(running.scriptFolder)).not.toContain('success');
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
        'time.sleep(600)',
      );
    const job = await submit(text, { timeoutMs: 600_000 });
    await until('a part of the job runs', async () => (await running.node(1).liveParts(job.id)).length > 0);
    expect(await running.node(1).cancel(job.id)).toMatchObject({ state: 'cancelled' });
    expect((await running.node(1).view(job.id)).decision).toBeUndefined();
    expect(await readHookRuns('never')).toEqual([]);
  });
});
