// @tier ci
import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import type { RecordedAnswer } from '../../../examples/das-server/src/testing/recordings.js';
import { runDas, runDasWith } from '../support/command-line.js';
import { clusterForTests, parseLines, shared, type TestCluster, until } from '../support/harness.js';
import { ask } from './ask.js';
import {
  cutStream,
  defaultParameters,
  editStep,
  engineDownCase,
  exampleFolder,
  getExecutionId,
  listAnswers,
  longCase,
  rankSerially,
  readCase,
  rotateAnswers,
} from './cases.js';
import { ReplayServer } from './replay-server.js';
import { startStandIn } from './stand-in.js';

needs('websocket-client');

const folder = createTestFolder();
beforeAll(() => cpSync(exampleFolder, folder, { recursive: true }));

const sandbox = ['--sandbox', '--include', 'das_query.py', '--include', 'das_router.py'];

function runJob(running: TestCluster, url: string, query: string, ...flags: string[]) {
  const words = [
    'run',
    'das_quality.py',
    '--set',
    'retries=2',
    '--param',
    `url=${url}`,
    '--param',
    `query=${query}`,
    ...flags,
  ];
  // Only the Python of the system is sure to have the package.
  return runDasWith(running, folder, words, { env: { PATH: '/usr/bin:/bin' } });
}

describe('das run das_quality.py', () => {
  const running = clusterForTests(shared.twoNodes);

  it.each([
    ['master', longCase],
    ['1.2.0', readCase('1.2.0', 'all similarities')],
  ])('ranks the answers of %s as a serial loop does, despite a drop', async (version, { query, start, stream }) => {
    await using server = await ReplayServer.start([...start, cutStream(stream, 2, 'drop'), stream]);
    const { code, stdout, stderr } = await runJob(running, server.url, query);
    expect(code).toBe(0);
    expect(stderr.includes('warning: Answers can be missing')).toBe(version === '1.2.0');
    expect(parseLines(stdout)).toEqual(rankSerially(listAnswers([stream])));
  });

  it.each([
    ['MettaParser error', readCase('master', 'invalid MeTTa')],
    ['The query was cancelled', readCase('master', 'cancelled')],
    ['param populate_metta_mapping true', readCase('1.2.0', 'all similarities', [defaultParameters])],
  ])('prints "%s" and no ranking', async (error, { query, start, stream }) => {
    await using server = await ReplayServer.start([...start, stream]);
    const ended = await runJob(running, server.url, query, '--retries', '1');
    expect(ended).toEqual({ code: 1, stdout: '', stderr: expect.stringContaining(error) });
  });

  it('prints no ranking if each retry gets an incomplete stream in another order', async () => {
    const { query, start, stream } = longCase;
    const executions = Array.from({ length: 20 }, (_, index) =>
      [...start, cutStream(rotateAnswers(stream, index), 3)].map((step) => editStep(step, 'exec-', `exec-${index}-`)),
    );
    await using server = await ReplayServer.start(executions.flat());
    const ended = await runJob(running, server.url, query);
    expect(ended).toEqual({ code: 1, stdout: '', stderr: expect.stringContaining('The result is incomplete') });
    expect(server.requests.length).toBeLessThan(2 * executions.length);
  });

  it('gets the ranking of a real server from the stand-in, in a sandbox with the network', async () => {
    const { query, stream } = readCase('master', 'all similarities');
    await using server = await startStandIn();
    expect((await runJob(running, server.url, query, ...sandbox, '--retries', '1')).stderr).toContain('--network');
    const { stdout } = await runJob(running, server.url, query, ...sandbox, '--network');
    expect(parseLines(stdout)).toEqual(rankSerially(listAnswers([stream])));
  });

  it('gets the answers of lost bundles with smaller bundles, and ranks each answer once', async () => {
    // The server loses the one bundle of 1,000. Then it loses the first bundle of 100, and sends the last 20 answers.
    const names = Array.from(
      { length: 120 },
      (_, index) => `(Text "t${index}" "${'t1'.repeat(index < 100 ? 500 : 1)}")`,
    );
    const file = join(folder, 'texts.metta');
    writeFileSync(file, names.join('\n'));
    await using whole = await startStandIn(['--metta', file]);
    await using losing = await startStandIn(['--metta', file, '--bundle-bytes', '100000', '--bundle-pause', '1']);
    const query = '(Text $a $b)';
    const stderr = expect.stringContaining('has sent 20 answers, but has counted 120 and then 120');
    const { answers } = await ask(whole.url, query);
    const ended = await runJob(running, losing.url, query);
    expect(ended).toMatchObject({ code: 0, stderr });
    expect(parseLines(ended.stdout)).toEqual(rankSerially(answers as RecordedAnswer[]));
  });

  it.each(['--engine-down', '--engine-lost=5'])('fails after one attempt if the stand-in has %s', async (flag) => {
    await using server = await startStandIn([flag]);
    const ended = await runJob(running, server.url, '(Similarity $a $b)', '--param', 'timeout_s=1');
    expect(ended).toEqual({ code: 1, stdout: '', stderr: expect.stringContaining('no message for 1 s') });
    const [job] = /j-\w+/.exec(ended.stderr)!;
    expect((await running.node(1).parts(job)).find(({ kind }) => kind === 'split')!.attempts).toHaveLength(1);
  });

  describe.each([
    ['the workspace', []],
    ['a sandbox', [...sandbox, '--network']],
  ])('in %s cancels its query', (_, flags) => {
    const { query, start, stream } = engineDownCase;
    const submit = async (url: string, ...more: string[]) =>
      (await runJob(running, url, query, '--detach', ...flags, ...more)).stdout.trim();

    it('if the job is cancelled', async () => {
      await using server = await ReplayServer.start([...start, stream]);
      const job = await submit(server.url);
      await until('the job reads the stream', async () => server.requests.length > 1 && server.isStreaming);
      await runDas(running, folder, 'cancel', job);
      await until('it is cancelled', async () => server.cancelled.includes(getExecutionId(stream)));
    });

    it('if it makes no progress', async () => {
      await using server = await ReplayServer.start([...start, stream]);
      // On a busy machine, an attempt can end before it has sent the query, so there are many.
      const job = await submit(server.url, '--set', 'progress-timeout=1s', '--retries', '9');
      await until('it is cancelled', async () => server.cancelled.includes(getExecutionId(stream)));
      await runDas(running, folder, 'cancel', job);
    });
  });
});

describe('a node that is killed during split', () => {
  const running = clusterForTests({ slots: 2, detectors: 'real' });

  it('loses and repeats no answer, although the second query has another order', async () => {
    const { query, start, stream } = longCase;
    const rotated = rotateAnswers(stream, 50);
    await using server = await ReplayServer.start([...start, cutStream(stream, 2, 'silence'), rotated]);

    const ended = runJob(running, server.url, query);
    await until('an answer is scored', async () => (await running.node(1).view('last')).items.committed > 0);
    const split = (await running.node(1).parts('last')).find(({ kind }) => kind === 'split')!;
    const victim = split.attempts.at(-1)!.node;
    await running.cluster.getNode(victim).kill('SIGKILL');

    const { code, stdout } = await ended;
    expect(code).toBe(0);
    expect(parseLines(stdout)).toEqual(rankSerially(listAnswers([stream])));
    const { items } = await running.node(victim === 'node-1' ? 2 : 1).view('last');
    expect(items).toMatchObject({ total: 250, committed: 250 });
  });
});
