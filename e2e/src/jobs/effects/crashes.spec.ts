// @tier ci
import { api } from '@das/contracts';
import { createTestFolder } from '@das/testing/folder';
import { readJobId, runDas } from '../../support/command-line.js';
import { clusterForTests, script, shared, writeFiles } from '../../support/harness.js';
import { counterForTests } from './counter.js';
import {
  type ProgramName,
  listFailed,
  listReported,
  programs,
  pythonEffect,
  shellEffect,
  toEffectJob,
} from './programs.js';

const running = clusterForTests(shared.twoNodes);
const counter = counterForTests();
const folder = createTestFolder();
const names = Object.keys(programs) as ProgramName[];
const scripts = names.filter((name) => name !== 'command');

describe('an item whose worker crashes', () => {
  it.each(names)('fails alone and runs once: %s', async (program) => {
    const effects = counter.open((item) => ({ end: item === 40 ? 'crash' : 'return' }));
    const view = await running.runJob(toEffectJob(program, effects, 60, { itemsPerPart: 30 }));
    expect(await listFailed(running.node(1), view)).toEqual([40]);
    expect(effects.total).toEqual(60);
    expect(view.repeated).toBeUndefined();
  });

  it.each(scripts)('fails the items that have begun beside it, and none runs twice: %s', async (program) => {
    const effects = counter.open((item) => ({ end: item === 12 ? 'crash' : 'return', ms: 50 }));
    const view = await running.runJob(toEffectJob(program, effects, 30, { itemsPerSlot: 6 }));
    const failed = await listFailed(running.node(1), view);
    expect(failed.includes(12)).toEqual(true);
    expect(failed.length <= 6).toEqual(true);
    expect(effects.listAbove(1)).toEqual([]);
  });

  it('cannot use up the retries of its neighbours', async () => {
    const effects = counter.open((item) => ({ end: item === 3 ? 'crash' : 'return', ms: item === 3 ? 0 : 300 }));
    const options = { itemsPerSlot: 6, itemsPerPart: 6, retries: 1, retryDelayMs: 0 };
    const view = await running.runJob(toEffectJob('javascript', effects, 6, options));
    expect(await listFailed(running.node(1), view)).toEqual([3]);
    expect(effects.listAbove(2)).toEqual([]);
  });

  it('does not lose the files of the finished items of its part', async () => {
    const effects = counter.open((item) => ({ end: item === 4 ? 'crash' : 'return' }));
    const map = `def map(item):\n    open('%s/%d.txt' % (das.output_dir(), item), 'w').close()\n    return effect(das.context['url'], item, False)`;
    const code = script(`import das\n${pythonEffect}\n${map}\n`);
    const view = await running.runJob(toEffectJob('python', effects, 6, { code, outputFiles: true, itemsPerPart: 6 }));
    const { files } = await running.node(1).call(api.listFiles, { job: view.id });
    expect(files.map(({ path }) => path)).toEqual([0, 1, 2, 3, 5].map((n) => `${n}.txt`));
    expect(effects.total).toEqual(6);
  });
});

describe('items that overlap in a worker', () => {
  it('run once each if the first one computes beyond the end of its part', async () => {
    const effects = counter.open();
    const { code } = programs.javascript(effects.url) as { code: { text: string } };
    const compute = 'if (item === 0) for (const end = Date.now() + 1500; Date.now() < end; );';
    const text = code.text.replace('return item * 2;', `${compute} return item * 2;`);
    const job = toEffectJob('javascript', effects, 30, { code: { ...code, text }, itemsPerSlot: 10, rate: '20/s' });
    const view = await running.runJob(job);
    expect(await listFailed(running.node(1), view)).toEqual([]);
    expect(effects.total).toEqual(30);
  });
});

describe('`das run`', () => {
  const start = (url: string, ...options: string[]) =>
    runDas(running, folder, 'run', ...options, `url=${url} item={}; . ./effect.sh`, ':::', '5', '6', '7');
  beforeAll(() => writeFiles(folder, { 'effect.sh': shellEffect }));

  it('does not repeat a command after a crash', async () => {
    const effects = counter.open((item) => ({ end: item === 6 ? 'crash' : 'return' }));
    expect((await start(effects.url)).stdout).toEqual('10\n14\n');
    expect(effects.total).toEqual(3);
  });

  it('reports the items that have run twice', async () => {
    const effects = counter.open((item, run) => ({ end: item === 6 && run === 0 ? 'throw' : 'return' }));
    const ended = await start(effects.url, '--set', 'retries=1');
    const id = readJobId(ended);
    const sentence = '1 item ran more than once (after a failure)';
    expect(ended.stderr.trimEnd().split('\n').at(-1)).toContain(`${sentence}; see das job repeats ${id}`);
    expect((await runDas(running, folder, 'job', id)).stdout).toContain(`repeated    ${sentence}`);
    expect((await runDas(running, folder, 'job', 'repeats', id)).stdout).toBe(`${sentence}\n  item 2 (retry): "6"\n`);
    expect(await listReported(running.node(2), id)).toEqual([1]);
    expect(effects.runs.get(6)).toEqual([false, true]);
  });
});
