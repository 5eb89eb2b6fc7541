// @tier release
import { chmod, readFile, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { clusterForTests, lines, script, until } from '../support/harness.js';
import { listDescendants, readStatus } from '../support/processes.js';
import type { Rest } from '../support/rest.js';

const items = 16;
/** A script that writes a line to a file for each run of an item. An item ends when the file `gate` exists. */
const gated = `
import das, os, time
def map(item, params):
    with open(params["runs"], "a") as runs:
        runs.write(f"{item}\\n")
    while not os.path.exists(params["gate"]):
        das.progress()
        time.sleep(0.05)
    return item * 2
`;

/** Returns whether a process runs. A zombie process has already exited. */
const isAlive = (pid: number): boolean => /^[^Z]/.test(readStatus(pid, 'State'));

describe('a node that is killed while its output is spooled and Postgres is unavailable', () => {
  const folder = createTestFolder();
  beforeAll(async () => {
    await writeFile(join(folder, 'runs'), '');
    // Scripts run as other users and must be able to write to this file.
    await Promise.all([chmod(folder, 0o755), chmod(join(folder, 'runs'), 0o666)]);
  });
  // Each service has its own process, because the executor then starts even if the results-store cannot connect to Postgres. The timeout of
  // heartbeats is long, so that no node counts as lost on a busy machine.
  const running = clusterForTests({
    nodes: 2,
    split: true,
    detectors: 'real',
    env: { DAS_CONNECT_TIMEOUT_MS: '60000', DAS_HEARTBEAT_TIMEOUT_MS: '30000', DAS_SCRIPT_WRITE_PATHS: folder },
  });

  const listSpoolFiles = async (node: string): Promise<string[]> =>
    (await readdir(join(running.home, 'spool', node)).catch(() => [])).filter((name) => name.endsWith('.out'));
  /** Returns the items of all parts that, according to the store, have an open attempt on this node. */
  async function itemsOn(rest: Rest, id: string, node: string): Promise<number[]> {
    return (await rest.liveParts(id, node)).map(({ part }) => Number(/^map:(\d+)-/.exec(part)?.[1]));
  }

  it('commits the output after its restart, without missing or repeated results, and without running the items again', async () => {
    const { leader } = await running.node(1).leader();
    const [contact, victim] = leader === 'node-1' ? ([1, 'node-2'] as const) : ([2, 'node-1'] as const);
    const rest = running.node(contact);
    const params = { runs: join(folder, 'runs'), gate: join(folder, 'gate') };
    const job = await rest.submit({ code: script(gated), input: { range: [0, items] }, itemsPerPart: 1, params });
    await until('every slot runs an item', async () => {
      const started = (await readFile(params.runs, 'utf8')).trim().split('\n').length;
      return started >= 4 && (await itemsOn(rest, job.id, victim)).length >= 2;
    });
    const victimItems = await itemsOn(rest, job.id, victim);
    await running.cluster.postgres!.kill();
    await writeFile(params.gate, '');
    await until(
      'all output of the node is on its disk',
      async () => (await listSpoolFiles(victim)).length === victimItems.length,
    );
    const processes = listDescendants(running.cluster.getNode(victim).pid);
    await running.cluster.getNode(victim).kill('SIGKILL');
    await until('no process of the node is left', async () => (processes.some(isAlive) ? undefined : true));
    const restarted = running.cluster.getNode(victim).restart();
    // The killed node has stored output on its disk that is not committed yet. After the restart, it must report this output in its
    // heartbeats.
    await until('the restarted node has found the outputs and reports them', async () => {
      const log = await readFile(running.cluster.getNode(victim).logFile, 'utf8');
      const found = log.includes('outputs of a previous run are on disk');
      const node = (await rest.nodes()).find(({ name }) => name === victim);
      return found && node?.state === 'alive' && node.committing === victimItems.length;
    });
    await running.cluster.postgres!.restart();
    await restarted;
    expect((await running.waitForEnd(job.id, contact)).state).toBe('succeeded');
    expect(await rest.results(job.id)).toBe(lines(items, (index) => index * 2));
    const runs = (await readFile(params.runs, 'utf8')).trim().split('\n').map(Number);
    expect(victimItems.map((item) => [item, runs.filter((run) => run === item).length])).toEqual(
      victimItems.map((item) => [item, 1]),
    );
    await until('nothing is left on disk', async () => (await listSpoolFiles(victim)).length === 0);
  });
});
