// @tier ci
// Runs the code blocks of the README of the example. Only the port of the server differs. first-machine.spec.ts runs `npm run demo`.
import { appendFileSync, cpSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { followSteps, listBlocks, listSteps, readPage } from '../pages/page.js';
import { startLine } from '../support/command-line.js';
import { clusterForTests, parseLines, shared } from '../support/harness.js';
import { exampleFolder, readCase, recordings } from './cases.js';
import { ReplayServer } from './replay-server.js';
import { startStandIn } from './stand-in.js';

needs('websocket-client', 'curl');

const page = readPage('examples/das-quality/README.md');
const listCode = (wanted: string): string[] =>
  listBlocks(page).flatMap(({ language, code }) => (language === wanted ? code : []));

describe('the README of das-quality', () => {
  const running = clusterForTests(shared.twoNodes);

  function createClone(): string {
    const folder = createTestFolder();
    cpSync(exampleFolder, join(folder, 'examples/das-quality'), { recursive: true });
    return folder;
  }

  // Only the Python of the system is sure to have the package.
  const runLine = (folder: string, line: string) =>
    startLine(running, folder, line, [], { env: { PATH: '/usr/bin:/bin' } }).ended;

  it('has commands that print what it shows', async () => {
    const [start = '', ...others] = listCode('sh');
    expect(others).toEqual([]);
    await using standIn = await startStandIn([], start.trim().split(' '));
    const changes = ['set parameters', 'set the second parameter'].flatMap((name) => recordings['1.2.0']![name]!);
    await using release = await ReplayServer.start(changes);
    const folder = createClone();
    await followSteps(listSteps(page), folder, (line) =>
      runLine(folder, line.replace('http://127.0.0.1:40009', standIn.url).replace('http://HOST:40009', release.url)),
    );
    expect(release.requests).toEqual(changes.map((step) => 'request' in step && step.request));
  });

  it('has a score that ranks the answers of a real server by their importance', async () => {
    const { query, start, stream } = readCase('operators', 'chain');
    await using server = await ReplayServer.start([...start, stream]);
    const folder = createClone();
    const script = 'examples/das-quality/das_quality.py';
    appendFileSync(join(folder, script), listCode('python').join('\n'));
    const { stdout } = await runLine(folder, `das run ${script} --param url=${server.url} --param 'query=${query}'`);
    expect(parseLines(stdout)).toMatchObject([{ score: 0.055556 }, { score: 0.041667 }]);
  });
});
