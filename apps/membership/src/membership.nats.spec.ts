import { join } from 'node:path';
import { type Member, listMembers, memberDead, memberJoined, memberLeft, memberSuspected } from '@das/contracts';
import { type NodeId, parseNodeId } from '@das/kernel';
import { TypedServiceBus, connectNats } from '@das/messaging';
import { type RunningService, SystemClock, createId, startService } from '@das/platform';
import { natsServer, createTestLog } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import { service } from './service.js';
import { toAllNodes } from './testing/gossip-cluster.js';

const log = createTestLog();

/** Runs only this service, with a real NATS server and real sockets. */
describe('the membership service over NATS, UDP and TCP', () => {
  const nats = natsServer();
  const one = parseNodeId('node-1');
  const two = parseNodeId('node-2');
  const services = new Map<NodeId, RunningService>();
  const told: string[] = [];
  let look = (): void => undefined;
  let bus: TypedServiceBus;
  let home: string;

  beforeAll(async () => {
    home = createTestFolder();
    const { url, token } = nats();
    const connection = await connectNats({ url, token, name: 'observer' });
    bus = new TypedServiceBus(
      connection,
      { node: parseNodeId('observer'), service: 'test' },
      new SystemClock(),
      createId,
    );
    for (const [word, announcement] of Object.entries({
      joined: memberJoined,
      suspected: memberSuspected,
      dead: memberDead,
      left: memberLeft,
    }))
      await bus.subscribe(toAllNodes(announcement), ({ reportedBy, member }) => {
        told.push(`${reportedBy}: ${member.node} ${word}`);
        look();
      });
  });
  afterAll(async () => {
    await Promise.all([...services.values()].map((running) => running.close()));
    await bus.close();
  });

  async function start(node: NodeId, more: Record<string, string> = {}): Promise<void> {
    const { url, token } = nats();
    const env = { DAS_NODE: node, DAS_HOME: home, DAS_NATS_URL: url, DAS_NATS_TOKEN: token, ...more };
    services.set(node, await startService(service, env, { log }));
  }
  const until = (line: string): Promise<void> =>
    new Promise((resolve) => {
      look = () => (told.includes(line) ? resolve() : undefined);
      look();
    });
  const members = async (node: NodeId): Promise<Member[]> =>
    (await bus.request(listMembers, {}, { node })).body.members;
  const getAddress = async (node: NodeId) =>
    (await members(node)).find((member) => member.node === node)?.address ?? '';

  it('lets two nodes find each other, encrypted with a key from the shared token', async () => {
    await Promise.all([start(one), start(two)]);
    await until('node-1: node-2 joined');
    await until('node-2: node-1 joined');
    expect((await members(one)).map((member) => member.node).sort()).toEqual([one, two]);
  });

  it('declares no node dead during a restart of the NATS server', async () => {
    const before = told.length;
    await nats().restart();
    // The request below is sent after the restart of NATS. When its reply arrives, all earlier events have arrived too.
    expect((await members(one)).map((member) => member.state)).toEqual(['alive', 'alive']);
    expect((await members(two)).map((member) => member.state)).toEqual(['alive', 'alive']);
    expect(told.slice(before).filter((line) => / (suspected|dead)$/.test(line))).toEqual([]);
  });

  it('reports that a node left, and that it returned at the same address', async () => {
    const address = await getAddress(two);
    await services.get(two)?.close();
    await until('node-1: node-2 left');
    told.length = 0;
    await start(two);
    await until('node-1: node-2 joined');
    expect((await members(one)).map((member) => member.state)).toEqual(['alive', 'alive']);
    expect(await getAddress(two)).toBe(address);
  });

  it('reports an address or port that it cannot listen on', async () => {
    const port = (await getAddress(one)).split(':')[1] ?? '';
    const fresh = { DAS_HOME: join(home, 'other') };
    await expect(start(parseNodeId('node-3'), { ...fresh, DAS_GOSSIP_PORT: port })).rejects.toMatchObject({
      message: `the gossip port ${port} on 127.0.0.1 is in use`,
      hint: expect.stringContaining('DAS_GOSSIP_PORT') as string,
    });
    for (const bind of ['203.0.113.7', 'no-such-host.invalid'])
      await expect(start(parseNodeId('node-3'), { ...fresh, DAS_GOSSIP_BIND: bind })).rejects.toMatchObject({
        hint: expect.stringContaining('--bind') as string,
      });
  });
});
