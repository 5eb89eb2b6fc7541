import { chmod, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { connect } from '@nats-io/transport-node';
import { type LockView, type Problem, api } from '@das/contracts';
import { script, clusterForTests, until } from './harness.js';
import { type Rest, getRejection } from './rest.js';

/** Folder for the files of the scripts. Other users can write to it, because scripts run as another user. */
const folder = createTestFolder();
beforeAll(() => chmod(folder, 0o777));
const running = clusterForTests({ env: { DAS_SCRIPT_WRITE_PATHS: folder } });

const lock = (rest: Rest, name: string, body: object): Promise<LockView> =>
  rest.call(api.acquireLock, { name, ...body });
const release = (rest: Rest, name: string, token: string): Promise<{ released: boolean }> =>
  rest.call(api.releaseLock, { name, token });

const counting = [
  'import das',
  'def map(item, params):',
  '    with das.lock("counter", ttl=30, wait=60) as lock:',
  '        with open(params["path"]) as file: count = int(file.read())',
  '        with open(params["path"], "w") as file: file.write(str(count + 1))',
  '        return lock.fence',
].join('\n');

const holding = [
  'import das, os, time',
  'def main(params):',
  '    with das.lock("held", ttl=600, wait=60) as lock:',
  '        if das.attempt == 1:',
  '            os.close(os.open(params["path"], os.O_CREAT))',
  '            time.sleep(600)',
  '        return lock.fence',
].join('\n');

it('a lock prevents lost updates if scripts on several nodes increment one counter', async () => {
  const items = 36;
  const path = join(folder, 'counter');
  await writeFile(path, '0');
  await chmod(path, 0o666);
  const input = { range: [0, items] };
  const job = await running.runJob({ code: script(counting), input, params: { path }, itemsPerPart: 3 });
  expect([job.state, job.items.failed]).toEqual(['succeeded', 0]);
  const fences = (await running.node(2).results(job.id)).trim().split('\n').map(Number);
  const nodes = new Set((await running.node(1).parts(job.id)).flatMap((part) => part.attempts.map(({ node }) => node)));
  expect([await readFile(path, 'utf8'), new Set(fences).size, nodes.size > 1]).toEqual([`${items}`, items, true]);
});

it('a lock can be acquired and released over REST and NATS, and has only one holder', async () => {
  const [one, two] = [running.node(1), running.node(2)];
  const mine = await lock(one, 'by-hand', { ttl: 60 });
  expect((await getRejection(lock(two, 'by-hand', {}))).problem).toMatchObject({ code: 'LOCK_HELD', status: 409 });
  const nats = await connect({ servers: running.cluster.natsUrl, token: running.cluster.token });
  try {
    const request = async (verb: string, body: object) =>
      (await nats.request(`das.v1.locks.${verb}.me`, JSON.stringify(body), { timeout: 20_000 })).json<
        LockView & Problem
      >();
    expect((await request('renew', { name: 'by-hand', token: mine.token, ttl: 90 })).fence).toBe(mine.fence);
    const waiting = request('acquire', { name: 'by-hand', wait: 15 });
    expect((await release(two, 'by-hand', mine.token)).released).toBe(true);
    const next = await waiting;
    expect(next.fence).toBeGreaterThan(mine.fence);
    expect(await request('release', { name: 'by-hand', token: next.token })).toMatchObject({ released: true });
  } finally {
    await nats.close();
  }
});

it('a lock is released before its TTL expires if the node of its holder is killed', async () => {
  const leader = (await running.node(1).leader()).leader;
  const [victim = 0, watcher = 0] = [1, 2, 3].filter((node) => `node-${node}` !== leader);
  const path = join(folder, 'held');
  const rest = running.node(watcher);
  const job = await running.node(victim).submit({ code: script(holding), params: { path } });
  await until('the script holds the lock', async () => readFile(path));
  const { problem } = await getRejection(lock(rest, 'held', { token: 'next' }));
  expect(problem.detail).toContain(
    `is held by attempt 1 of main:0-1 of job ${job.id} of "admin" on node-${victim} until`,
  );
  await running.cluster.getNode(`node-${victim}`).kill('SIGKILL');
  // This client and the next attempt of the script both request the lock. One of them gets it first, and the other one waits.
  const next = await lock(rest, 'held', { token: 'next', wait: 30 });
  expect(next.fence).toBeGreaterThan(1);
  await release(rest, 'held', 'next');
  expect((await running.waitForEnd(job.id, watcher)).state).toBe('succeeded');
  const fence = Number(await rest.results(job.id));
  expect([fence, next.fence].sort()).toEqual([2, 3]);
});
