// @tier ci
import { chmod, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { connect } from '@nats-io/transport-node';
import { type LockView, type Problem, api } from '@das/contracts';
import { Gate, waitForHeldParts } from '../support/gate.js';
import { script, clusterForTests, shared } from '../support/harness.js';
import { type Rest, getRejection } from '../support/rest.js';

const running = clusterForTests(shared.scriptFolders);

const lock = (rest: Rest, name: string, body: object): Promise<LockView> =>
  rest.call(api.acquireLock, { name, ...body });
const release = (rest: Rest, name: string, token: string): Promise<{ released: boolean }> =>
  rest.call(api.releaseLock, { name, token });

const createCounter = (gate: Gate): string => `import das, os, time
def map(item, params):
    ${gate.wait}
    with das.lock("counter", ttl=30, wait=60) as lock:
        with open(params["path"]) as file: count = int(file.read())
        with open(params["path"], "w") as file: file.write(str(count + 1))
        return lock.fence`;

it('a lock prevents lost updates if scripts on several nodes increment one counter', async () => {
  const items = 36;
  const path = join(running.scriptFolder, 'counter');
  await writeFile(path, '0');
  await chmod(path, 0o666);
  using gate = new Gate();
  const options = { input: { range: [0, items] }, params: { path }, itemsPerPart: 3, ...gate.options };
  const { id } = await running.node(1).submit({ code: script(createCounter(gate)), ...options });
  for (const { name } of running.cluster.nodes) await waitForHeldParts(running.node(1), id, name);
  gate.open();
  const job = await running.waitForEnd(id);
  expect({ state: job.state, failed: job.items.failed }).toEqual({ state: 'succeeded', failed: 0 });
  const fences = (await running.node(2).results(job.id)).trim().split('\n').map(Number);
  const nodes = new Set((await running.node(1).parts(job.id)).flatMap((part) => part.attempts.map(({ node }) => node)));
  expect(await readFile(path, 'utf8')).toBe(`${items}`);
  expect(new Set(fences).size).toEqual(items);
  expect(nodes.size > 1).toBe(true);
});

it('a lock can be acquired and released over REST and NATS, and has only one holder', async () => {
  const one = running.node(1);
  const two = running.node(2);
  const mine = await lock(one, 'by-hand', { ttl: 60 });
  expect((await getRejection(lock(two, 'by-hand', {}))).problem).toMatchObject({ code: 'LOCK_HELD', status: 409 });
  const nats = await connect({ servers: running.cluster.natsUrl, token: running.cluster.token });
  try {
    const request = async (verb: string, body: object) =>
      (await nats.request(`das.v1.locks.${verb}.me`, JSON.stringify(body), { timeout: 90_000 })).json<
        LockView & Problem
      >();
    expect((await request('renew', { name: 'by-hand', token: mine.token, ttl: 90 })).fence).toBe(mine.fence);
    const waiting = request('acquire', { name: 'by-hand', wait: 30 });
    expect((await release(two, 'by-hand', mine.token)).released).toBe(true);
    const next = await waiting;
    expect(next.fence).toBeGreaterThan(mine.fence);
    expect(await request('release', { name: 'by-hand', token: next.token })).toMatchObject({ released: true });
  } finally {
    await nats.close();
  }
});
