// @tier ci
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { runDasWith, startProcess } from '../support/command-line.js';
import { clusterForTests, parseLines, repository, shared, type TestCluster, until } from '../support/harness.js';
import {
  cutStream,
  defaultParameters,
  editStep,
  exampleFolder,
  longCase,
  rankSerially,
  readCase,
  rotateAnswers,
} from './cases.js';
import { ReplayServer } from './replay-server.js';

needs('websocket-client');

const folder = createTestFolder();
beforeAll(() => cpSync(exampleFolder, folder, { recursive: true }));

function runJob(running: TestCluster, url: string, query: string, ...flags: string[]) {
  const words = ['run', 'das_quality.py', '--param', `url=${url}`, '--param', `query=${query}`, ...flags];
  // Only the Python of the system is sure to have the package.
  return runDasWith(running, folder, words, { env: { PATH: '/usr/bin:/bin' } });
}

describe('das run das_quality.py', () => {
  const running = clusterForTests(shared.twoNodes);

  it.each([
    ['master', longCase],
    ['1.2.0', readCase('1.2.0', 'all similarities')],
  ])('ranks the answers of %s as a serial loop does, despite a drop', async (_, { query, start, stream }) => {
    await using server = await ReplayServer.start([...start, cutStream(stream, 2, 'drop'), stream]);
    const { code, stdout } = await runJob(running, server.url, query);
    expect(code).toBe(0);
    expect(parseLines(stdout)).toEqual(rankSerially(stream));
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
    expect(server.requests.length).toBeLessThan(executions.length);
  });

  it('gets the ranking of a real server from the stand-in, in a sandbox with the network', async () => {
    const { query, stream } = readCase('master', 'all similarities');
    const program = join(repository, 'examples/das-server/dist/main.js');
    const server = startProcess([process.execPath, program, '--port', '0'], folder, process.env);
    try {
      const url = await until('the server listens', async () => /(http:\S+)\n/.exec(server.stdout())?.[1]);
      const sandbox = ['--sandbox', '--include', 'das_query.py', '--retries', '1'];
      expect((await runJob(running, url, query, ...sandbox)).stderr).toContain('--network');
      const { stdout } = await runJob(running, url, query, ...sandbox, '--network');
      expect(parseLines(stdout)).toEqual(rankSerially(stream));
    } finally {
      server.child.kill();
      await server.ended;
    }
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
    expect(parseLines(stdout)).toEqual(rankSerially(stream));
    const { items } = await running.node(victim === 'node-1' ? 2 : 1).view('last');
    expect(items).toMatchObject({ total: 250, committed: 250 });
  });
});
