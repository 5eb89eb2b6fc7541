// @tier release
import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { clusterForTests, lines, restoreCluster, until } from '../support/harness.js';

describe('a command that runs once', () => {
  const running = clusterForTests({ detectors: 'real', hasScriptFolder: true });
  beforeEach(() => restoreCluster(running));

  const locate = (name: string): string => join(running.scriptFolder, name);
  const waitForFile = (name: string) => until(`the file ${name} exists`, async () => existsSync(locate(name)));
  /** Starts a command that appends a line to the file `name`. It runs `rest` as soon as the file `<name>.go` exists. */
  async function start(name: string, node: string, rest = 'echo end'): Promise<string> {
    const line = `echo 0; echo run >> ${locate(name)}; until [ -e ${locate(name)}.go ]; do sleep 0.05; done; ${rest}`;
    const command = { words: ['sh', '-c', line], once: true };
    const { id } = await running.node(1).submit({ command, placement: { name: [node] } });
    await waitForFile(name);
    return id;
  }
  const release = (name: string): Promise<void> => writeFile(locate(`${name}.go`), '');

  it('continues while the database is unavailable, and loses no output', async () => {
    const id = await start(
      'counting',
      'node-2',
      `for i in $(seq 39); do echo $i; sleep 0.02; done; : > ${locate('done')}`,
    );
    await running.cluster.postgres!.kill();
    await until('no node leads', async () => (await running.node(2).leader()).leader === undefined);
    await release('counting');
    await waitForFile('done');
    await running.cluster.postgres!.restart();
    expect(await running.waitForEnd(id)).toMatchObject({ state: 'succeeded', command: { exitCode: 0 } });
    expect(await (await running.node(3).get(`/v1/jobs/${id}/output?follow`)).text()).toBe(lines(40, (n) => n));
  });

  it('runs once if the leader is killed, and is reported as lost if its node is killed', async () => {
    const leader = (await running.node(1).leader()).leader!;
    const [survivor = 0, victim = 0] = [1, 2, 3].filter((node) => `node-${node}` !== leader);
    const kept = await start('kept', `node-${survivor}`);
    const lost = await start('lost', `node-${victim}`);
    await running.cluster.getNode(leader).kill('SIGKILL');
    await until(
      'another node leads',
      async () => ((await running.node(survivor).leader()).leader ?? leader) !== leader,
    );
    await release('kept');
    expect(await running.waitForEnd(kept, survivor)).toMatchObject({ state: 'succeeded' });
    await running.cluster.getNode(`node-${victim}`).kill('SIGKILL');
    for (const node of [leader, `node-${victim}`]) await running.cluster.getNode(node).restart();
    expect(await running.waitForEnd(lost, survivor)).toMatchObject({
      state: 'failed',
      failure: { code: 'COMMAND_LOST', node: `node-${victim}` },
    });
    for (const name of ['kept', 'lost']) expect(await readFile(locate(name), 'utf8')).toBe('run\n');
  });
});
