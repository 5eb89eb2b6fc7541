// @tier release
import { once } from 'node:events';
import { type AddressInfo, type Server, connect, createServer } from 'node:net';
import { createInterface } from 'node:readline';
import { executorHeartbeat } from '@das/contracts';
import { natsServer } from '@das/testing';
import { listenToNats } from '../support/bus-listeners.js';
import { type TestCluster, needsCluster, script, testCluster, until } from '../support/harness.js';

/*
 * The subjects without the name of the receiver to which an idle node subscribes. Every node gets these messages. Add a subject only if the
 * rate of its messages grows neither with the nodes nor with the work.
 */
const ofWorker = [
  'execution.roll-call.*', // from the leader, every 5 s
  'execution.workers-expected.*', // from each API at most once a minute, for each kind of worker
  'membership.presence.*', // from five nodes every 10 s, and once from each new node
];
const ofControlNode = [
  ...ofWorker,
  'election.coordinator.*', // from the leader
  'jobs.waiting.*', // from the leader, at most twice per second
  'store.tokens-changed.*', // after an action of an operator
  'telemetry.alert.*', // when an alert begins or ends
  'telemetry.presence.*', // from at most four nodes
];

/** One connection to NATS, as seen on the wire. */
interface Connection {
  name: string;
  /** The subjects by the ID of the subscription, without queue groups. */
  readonly subscriptions: Map<string, string>;
  readonly received: string[];
  readonly sent: string[];
}

needsCluster();
const nats = natsServer();
const connections: Connection[] = [];
let proxy: Server;
let running: TestCluster;

function startProxy(url: URL): Server {
  return createServer({ noDelay: true }, (client) => {
    const server = connect({ host: url.hostname, port: Number(url.port), noDelay: true });
    const connection: Connection = { name: '', subscriptions: new Map(), received: [], sent: [] };
    connections.push(connection);
    for (const [from, to] of [[client, server] as const, [server, client] as const])
      createInterface(from.on('error', () => undefined).on('close', () => to.destroy()))
        .on('error', () => undefined)
        .on('line', (line) => record(connection, line));
    client.pipe(server).pipe(client);
  }).listen(0, '127.0.0.1');
}

function record(connection: Connection, line: string): void {
  const [verb, first = '', second = '', third] = line.split(' ');
  if (verb === 'CONNECT') connection.name = (JSON.parse(line.slice(verb.length)) as { name?: string }).name ?? '';
  else if (verb === 'SUB' && third === undefined) connection.subscriptions.set(second, first);
  else if (verb === 'UNSUB') connection.subscriptions.delete(first);
  else if (verb === 'MSG' || verb === 'HMSG') connection.received.push(first);
  else if (verb === 'PUB' || verb === 'HPUB') connection.sent.push(first);
}

const listConnections = (node: string) => connections.filter(({ name }) => name.includes(node));
const listReceived = (node: string) => listConnections(node).flatMap(({ received }) => received);

function listBroadcasts(node: string): string[] {
  const subjects = listConnections(node).flatMap(({ subscriptions }) => [...subscriptions.values()]);
  const shared = subjects.filter((subject) => !subject.includes(node) && !/^das\.v1\.gossip\.\w+\.\*$/.test(subject));
  return [...new Set(shared.map((subject) => subject.replace('das.v1.', '')))].sort();
}

const findFollower = async (): Promise<string> =>
  (await until('a node leads', async () => (await running.node(1).leader()).leader)) === 'node-3' ? 'node-4' : 'node-3';

/** On a busy machine, the leader or a collector can change. So `list` may be repeated. A broadcast would be in every list. */
async function expectNone(list: () => Promise<string[]>): Promise<void> {
  let found: string[] = [];
  await until('the list is empty', async () => (found = await list()).length === 0, 60_000).catch(
    (error: unknown) => found.length > 0 || Promise.reject(error as Error),
  );
  expect(found).toEqual([]);
}

// Without credentials, the telemetry service of a worker can become a collector, and serves the metric of the wanted slots.
const ofTrustedWorker = [...ofWorker, 'jobs.waiting.*', 'telemetry.alert.*', 'telemetry.presence.*'];
const listUnreviewed = (node: string, reviewed: readonly string[]): string[] =>
  listBroadcasts(node).filter((subject) => !reviewed.includes(subject));

beforeAll(async () => {
  proxy = startProxy(new URL(nats().url));
  await once(proxy, 'listening');
  // node-1 and node-2 are the collectors.
  const isWorker = (node: string): boolean => node === 'node-2' || node === 'node-5';
  running = await testCluster({
    nodes: 5,
    slots: 1,
    natsUrl: `nats://127.0.0.1:${(proxy.address() as AddressInfo).port}`,
    env: { DAS_NATS_TOKEN: nats().token },
    nodeEnv: (node) => ({ ...(isWorker(node) && { DAS_NODE_SERVICES: 'membership,executor,telemetry' }) }),
  });
});
afterAll(async () => {
  await running?.stop();
  proxy.close();
});

it('an idle worker and an idle control node subscribe only to the reviewed broadcasts', async () => {
  await expectNone(async () => listUnreviewed('node-5', ofTrustedWorker));
  await expectNone(async () => listUnreviewed(await findFollower(), ofControlNode));
  expect(listBroadcasts('node-5')).toEqual(expect.arrayContaining(ofWorker));
});

/** Five idle nodes send about 21 messages for each heartbeat of one executor. */
const idleMessagesMax = 24;

it('an idle cluster sends few messages', async () => {
  const heartbeats = 5;
  const listSent = () => connections.flatMap(({ sent }) => sent);
  const countHeartbeats = () =>
    listSent().filter((subject) => subject === `${executorHeartbeat.subject}.node-5`).length;
  await expectNone(async () => {
    await findFollower();
    for (const { sent } of connections) sent.length = 0;
    await until('node-5 sends its heartbeats', async () => countHeartbeats() > heartbeats);
    return listSent().length > idleMessagesMax * countHeartbeats() ? listSent().sort() : [];
  });
});

it('they receive nothing of 200 further nodes or of the job of another node', async () => {
  await using others = await listenToNats(nats().url, nats().token, []);
  const load = { epoch: 'e', slots: 64, draining: true, attempts: [], rssBytes: 0, workers: 0 };
  const code = script('import das\ndef map(n):\n    with das.lock("gate"): print(n)\n    return n\n');
  await expectNone(async () => {
    const follower = await findFollower();
    for (const { received } of connections) received.length = 0;
    for (const node of Array.from({ length: 200 }, (_, number) => `other-${number}`))
      await others.publish(`${executorHeartbeat.subject}.${node}`, JSON.stringify({ node, ...load }));
    const placement = { name: ['node-1'] };
    const job = await running.runJob({ code, input: { range: [0, 8] }, itemsPerPart: 1, placement });
    expect(job.state).toBe('succeeded');
    const listForeign = (node: string) =>
      listReceived(node).filter((subject) => new RegExp(`other-|gate|finished|job-changed|${job.id}`).test(subject));
    expect(listForeign('node-1').length).toBeGreaterThan(200);
    return [...listForeign('node-5'), ...listForeign(follower)];
  });
});

it('a worker ends its subscriptions after a job', async () => {
  const code = script('import das\ndef map(n):\n    with das.lock("own"): return n\n');
  const job = await running.runJob({ code, input: { range: [0, 2] }, placement: { name: ['node-5'] } });
  await until('it hears of the end', async () => listReceived('node-5').some((subject) => subject.includes(job.id)));
  await expectNone(async () => listUnreviewed('node-5', ofTrustedWorker));
});

it('a worker sends three messages for a part: a read of its items, the commit and the report', async () => {
  const items = Array.from({ length: 20 }, (_, item) => item);
  const code = script('def map(n):\n    return n\n');
  await expectNone(async () => {
    for (const { sent } of listConnections('node-5')) sent.length = 0;
    await running.runJob({ code, input: { items }, itemsPerPart: 1, placement: { name: ['node-5'] } });
    const ofParts = listConnections('node-5')
      .flatMap(({ sent }) => sent)
      .filter((subject) => /\.(store|attempts)\./.test(subject));
    // The margin is for the requests of the whole job, such as the read of its code.
    return ofParts.length >= items.length && ofParts.length < 3.5 * items.length ? [] : ['sent:', ...ofParts];
  });
});
