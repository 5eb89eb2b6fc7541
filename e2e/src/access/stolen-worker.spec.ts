// @tier ci
import { readFile, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { sha256 } from '@das/bundles';
import { createNodeKeys, toNatsKey, toNodeCredential } from '@das/authority';
import * as contracts from '@das/contracts';
import type { AttemptRef, NodeCredential, NodeView, Operation } from '@das/contracts';
import { getJoinHome, readState } from '@das/cluster-home';
import { parseNodeId } from '@das/kernel';
import { NatsMessageBus, TypedServiceBus } from '@das/messaging';
import { SystemClock, createId, hashToken } from '@das/platform';
import { createTestFolder } from '@das/testing/folder';
import { type NatsConnection, connect, jwtAuthenticator } from '@nats-io/transport-node';
import request from 'supertest';
import { addSandboxPolicy, needsCluster, patientDetectors, until, writeFiles } from '../support/harness.js';
import { runAtHome } from './homes.js';

needsCluster();

const folder = createTestFolder();
const first = join(folder, 'first');
const far = getJoinHome(join(folder, 'far'));
const victim = parseNodeId('node-1');
const worker = parseNodeId('far');
const env = {
  ...addSandboxPolicy(patientDetectors),
  XDG_CONFIG_HOME: join(folder, 'config'),
  DAS_SLOTS: '1',
  DAS_TLS: 'on',
};

async function das(home: string, ...words: string[]): Promise<string> {
  const { code, stdout, stderr } = await runAtHome(join(folder, home), words, folder, {
    ...env,
    DAS_LABELS: `zone=${home}`,
  });
  if (code !== 0) throw new Error(stderr);
  return stdout;
}

async function readLog(home: string): Promise<string> {
  const names = await readdir(join(home, 'log'));
  return (await Promise.all(names.map((name) => readFile(join(home, 'log', name), 'utf8')))).join('');
}

const readCredential = async (home: string, name: string) =>
  JSON.parse(await readFile(join(home, 'credentials', `${name}.json`), 'utf8')) as NodeCredential;

/** The default timeout of a request is too short for a machine that stalls. */
const patient = { timeoutMs: 60_000 };
const connections: NatsConnection[] = [];

/** Connects with a copy of the credential of a node. */
const connectAs = async (home: string, name: string) => connectWith(await readCredential(home, name));

async function connectWith({ name, natsJwt = '', natsSeed, ca }: NodeCredential) {
  const nats = await connect({
    servers: (await readState(first))?.nats?.url,
    timeout: 60_000,
    reconnect: false,
    authenticator: jwtAuthenticator(natsJwt, Buffer.from(natsSeed)),
    inboxPrefix: contracts.formatInbox('node', name),
    tls: { ca, servername: contracts.busTlsName } as { ca: string },
  });
  connections.push(nats);
  const speakAs = (node: string) =>
    new TypedServiceBus(
      new NatsMessageBus(nats),
      { node: parseNodeId(node), service: 'test' },
      new SystemClock(),
      createId,
    );
  return { nats, bus: speakAs(name), speakAs };
}

const scripts = {
  'steps.py': `import das
def split():
    yield from range(100)
def map(n):
    if n == 0:
        with das.lock("own"): print("a line of the log")
        open("file.txt", "w").write("x")
    return [(n % 2, n)]
def reduce(key, values):
    return sum(values)
`,
  'gated.py': 'import das\ndef map(n):\n    with das.lock("gate"): return n * n\n',
};

let invited: { url: string; invitation: string };

async function findNode(wanted: string): Promise<NodeView | undefined> {
  const { nodes } = JSON.parse(await das('first', 'nodes', '--json')) as { nodes: NodeView[] };
  return nodes.find(({ name }) => name === wanted);
}

beforeAll(async () => {
  await writeFiles(folder, scripts);
  await das('first', 'up', '--detach', '--nodes', '1');
  invited = JSON.parse(await das('first', 'node', 'invite', '--uses', '2', '--json')) as typeof invited;
  await das('far', 'join', invited.url, invited.invitation, '--name', worker, '--detach');
  await until('the worker reports its sandbox', async () => (await findNode(worker))?.sandbox);
});
afterAll(async () => {
  await Promise.all(connections.map((nats) => nats.close()));
  await das('far', 'down').finally(() => das('first', 'down'));
});

it('an honest worker runs all steps and a command without a refusal', async () => {
  await das('first', 'run', 'steps.py', '--node', worker, '--rate', '100000/s');
  const job = (JSON.parse(await das('first', 'job', 'last', '--json')) as { id: string }).id;
  expect(await das('first', 'results', job, '--follow')).toMatch(/2450[^]*2500/);
  await until('the log has arrived', async () => (await das('first', 'logs', job)).includes('a line of the log'));
  expect(await das('first', 'exec', '--node', worker, '--', 'echo', 'hello')).toBe('hello\n');
  expect((await readLog(far)) + (await readLog(first))).not.toMatch(
    /Permissions Violation|"outcome":"refused"|BUS_FORBIDDEN/,
  );
});

it('an honest worker reads and stores the files of its job, but finds no other object', async () => {
  await writeFiles(folder, {
    'input.bin': Buffer.alloc(300_000, 'i'),
    'project/model.bin': Buffer.alloc(9_000_000, 'm'),
    'project/main.py': `import das, os
def map(file):
    open("copy.bin", "w").write(file["text"])
    return [os.path.getsize(das.object(das.put(b"x" * size))) for size in (0, 2**20, 1_500_000)]
`,
    'foreign.bin': Buffer.alloc(300_000, 'f'),
  });
  const run = (file: string, node: string) =>
    das('first', 'run', 'project', '--files', file, '--node', node, '--output-dir', `of-${node}`);
  await run('input.bin', worker);
  expect(await das('first', 'results', 'last')).toContain('[0,1048576,1500000]');
  await run('foreign.bin', victim);
  const { bus } = await connectAs(far, worker);
  const objects = [sha256(Buffer.alloc(300_000, 'f'))];
  await expect(bus.request(contracts.findObjects, { objects }, patient)).rejects.toMatchObject({
    code: 'NOT_YOUR_ATTEMPT',
  });
});

describe('a stolen worker credential, while another node runs a job', () => {
  const gate = { name: 'gate', holder: { kind: 'client', token: 'test' }, ttlMs: 600_000 } as const;
  let thief: Awaited<ReturnType<typeof connectAs>>;
  let owner: typeof thief;
  let result: Promise<string>;
  let attempt: AttemptRef;

  beforeAll(async () => {
    [thief, owner] = await Promise.all([connectAs(far, worker), connectAs(first, victim)]);
    await owner.bus.request(contracts.acquireLock, gate, patient);
    result = das('first', 'run', 'gated.py', '--range', '0:4', '--node', victim, '--set', 'items-per-part=4');
    attempt = await until('the job runs', async () => {
      const [item] = (await owner.bus.request(contracts.listNodeItems, { limit: 1 }, patient)).body.items;
      return item && { job: item.job, generation: 1, part: item.part, attempt: 1 };
    });
  });

  const send = (operation: Operation<unknown, unknown>, body: object = {}, bus = thief.bus): Promise<unknown> =>
    bus.request(operation, body, { ...patient, node: victim }).then(
      () => 'accepted',
      (error: contracts.Fault) => error.code,
    );

  it('cannot send any message that is not declared for workers, or use the name of another node', async () => {
    const forbidden = contracts.listMessages().filter(({ access }) => access.from !== 'worker');
    expect(forbidden).not.toEqual([]);
    for (const message of forbidden) {
      const operation = { ...message, subject: message.subject.replace('*', 'executor') } as Operation<
        unknown,
        unknown
      >;
      expect({ name: message.name, send: await send(operation) }).toEqual({
        name: message.name,
        send: 'BUS_FORBIDDEN',
      });
    }
    expect(await send(contracts.claimTerm, { node: worker, above: 1 })).toBe('BUS_FORBIDDEN');
    expect(await send(contracts.currentTerm)).toBe('accepted');
    expect(await send(contracts.currentTerm, {}, thief.speakAs(victim))).toBe('BUS_FORBIDDEN');
    await expect(thief.nats.request('$JS.API.INFO', '', { timeout: 60_000 })).rejects.toThrow(/Permissions Violation/);
  });

  it.each([
    'das.v1.>',
    '_INBOX.node.node-1.>',
    'das.v1.execution.node-1.assign.*',
    'das.v1.store.commit-part.*',
    'das.v1.store.job-changed.*',
    'das.v1.store.job-result.of.*.*',
    'das.v1.store.results-stored.of.*.*',
    'das.v1.telemetry.log.*',
    'das.v1.membership.far.bootstrap.*',
  ])('cannot listen to %s', async (subject) => {
    const error = await new Promise((callback) => thief.nats.subscribe(subject, { callback }));
    expect(String(error)).toMatch(/Permissions Violation/);
  });

  it('cannot read the job, write to it, or commit its part', async () => {
    const { job } = attempt;
    const ofJob = { job, generation: 1 };
    const commit = { attempt, rows: [], done: [{ from: 0, to: 4 }], failures: [], unfinished: [], busyMs: 1 };
    const holder = { ...attempt, kind: 'attempt', node: worker };
    const requests = [
      [contracts.getJob, ofJob],
      [contracts.readItems, { ...ofJob, from: 0, to: 4 }],
      [contracts.listBlocks, ofJob],
      [contracts.readOutput, { job, kind: 'map' }],
      [contracts.appendEvents, { events: [{ key: 'k', event: { event: 'note', job, at: 1, message: 'forged' } }] }],
      [contracts.stageOutput, { attempt, rows: [] }],
      [contracts.restartSplit, { attempt, reason: 'forged' }],
      [contracts.acquireLock, { name: 'other', holder }],
      [contracts.releaseLock, gate],
      [contracts.commitPart, { ...commit, node: worker }],
    ] as const;
    for (const [operation, body] of requests)
      expect({ name: operation.name, send: await send(operation, body) }).toEqual({
        name: operation.name,
        send: 'NOT_YOUR_ATTEMPT',
      });
    expect(await send(contracts.commitPart, { ...commit, node: victim })).toBe('BUS_FORBIDDEN');
    await until('the refusal is in the audit log', async () =>
      /"audit":true.*"store\.commit-part".*was not assigned to far/.test(await readLog(first)),
    );
  });

  it('cannot report for another node, or make the store reply to a foreign subject', async () => {
    const report = {
      attempt,
      kind: 'map' as const,
      outcome: 'committed' as const,
      items: 4,
      busyMs: 1,
      children: [],
      failed: [],
    };
    const fatal = { code: 'FORGED', message: 'forged' };
    for (const node of [victim, worker]) thief.bus.publish(contracts.attemptFinished, { ...report, fatal, node });
    const reply = 'das.v1.execution.node-1.drain.node-1';
    const delivered = owner.nats.subscribe('das.v1.execution.node-1.drain.*');
    await owner.nats.flush();
    thief.nats.publish('das.v1.store.current-term.far', '{}', { reply });
    await until('both are in the audit log', async () => {
      const log = await readLog(first);
      return log.includes('far sent attempts.finished in the name of node-1') && log.includes(`"object":"${reply}"`);
    });
    await owner.nats.flush();
    expect(delivered.getReceived()).toBe(0);
  });

  it.each(['das.v1.jobs.submit.cluster', '_INBOX.node.node-1.a.b', '_INBOX.node.node-1.a.from.node-2'])(
    'cannot publish on %s by naming it as the reply subject of a message to itself',
    async (subject) => {
      const loop = 'das.v1.membership.far.attributes.far';
      const received = new Promise((callback) => thief.nats.subscribe(loop, { callback, max: 1 }));
      thief.nats.publish(loop, '', { reply: subject });
      await received;
      await expect(thief.nats.request(subject, '{}', { timeout: 30_000 })).rejects.toThrow(/Permissions Violation/);
    },
  );

  it('does not keep the job from completing', async () => {
    await owner.bus.request(contracts.releaseLock, gate, patient);
    expect(await result).toBe('0\n1\n4\n9\n');
  });
});

// The tests are one attack. The thief records every message that its two credentials can receive.
describe('a thief who also has the invitation of the worker', () => {
  const twin = parseNodeId('twin');
  const secret = 'a-secret-of-another-job';
  const received: string[] = [];
  let thief: Awaited<ReturnType<typeof connectAs>>;
  let second: typeof thief;
  let victimId: string;
  let stopHeartbeats: () => void;

  async function joinWithoutGossip(): Promise<NodeCredential> {
    const keys = await createNodeKeys(twin, []);
    const { body } = await request(invited.url)
      .post('/v1/nodes/join')
      .ca((await readCredential(far, worker)).ca)
      .send({
        invitation: invited.invitation.split('.')[0],
        name: twin,
        version: contracts.softwareVersion,
        clock: Date.now(),
        natsKey: keys.natsKey,
        certificateRequest: keys.certificateRequest,
        permit: { slots: 1, labels: {} },
      })
      .expect(201);
    received.push(JSON.stringify(body));
    return toNodeCredential((body as contracts.JoinReply).credential, keys);
  }

  async function record({ nats, bus }: typeof thief): Promise<void> {
    for (const subject of contracts.listPermissions('worker').subscribe)
      nats.subscribe(subject.replaceAll('{{name()}}', bus.node), {
        callback: (error, message) => void (error ?? received.push(`${message.subject} ${message.string()}`)),
      });
    await nats.flush();
  }
  const listReceived = (text: string): string[] => received.filter((message) => message.includes(text));

  beforeAll(async () => {
    [thief, second] = [await connectAs(far, worker), await connectWith(await joinWithoutGossip())];
    await Promise.all([thief, second].map(record));
    await writeFiles(folder, { 'private.py': `# ${secret}\nimport das\ndef map(n): return das.node\n` });
    victimId = (await findNode(victim))!.id!;
    const claims = { node: twin, id: victimId, slots: 1_024, labels: { zone: 'first' } };
    const heartbeat = { ...claims, epoch: 'e', draining: false, attempts: [], rssBytes: 0, workers: 0 };
    stopHeartbeats = new SystemClock().callEvery(200, () => second.bus.publish(contracts.executorHeartbeat, heartbeat));
  });
  afterAll(() => stopHeartbeats());

  it('cannot hide a second node, or give it more than it has joined with', async () => {
    expect(await findNode(twin)).toMatchObject({ role: 'worker' });
    const { slots, labels, id, warning } = await until('the node is alive, and has a warning', async () => {
      const node = await findNode(twin);
      return node?.state === 'alive' && node.warning !== undefined && node;
    });
    expect({ slots, labels, id, warning }).toEqual({
      slots: 1,
      labels: {},
      id: undefined,
      warning: expect.stringContaining('1024 slots'),
    });
  });

  it('gets no job with the label or the ID of another node', async () => {
    for (const label of ['zone=first', `id=${victimId}`]) {
      const words = ['private.py', '--range', '0:8', '--label', label, '--env', `KEY=${secret}`];
      expect(await das('first', 'run', ...words)).toBe('"node-1"\n'.repeat(8));
      expect(listReceived('.assign.')).toEqual([]);
    }
  });

  it('gets no script to parse that is placed on another node', async () => {
    const run = das(
      'first',
      'run',
      'private.py',
      '--range',
      '0:1',
      '--node',
      victim,
      '--set',
      `venv=${join(folder, 'none')}`,
    );
    await expect(run).rejects.toThrow('no node can use the virtual environment');
    expect(listReceived('.inspect.')).toEqual([]);
  });

  it('cannot offer an address to which clients would send their tokens', async () => {
    const restUrl = 'https://127.0.0.1:9';
    thief.bus.publish(contracts.nodeAttributes, { restUrl });
    await until('gossip has the address', async () =>
      (await das('first', 'nodes', '--wide', '--json')).includes(restUrl),
    );
    expect(await das('first', 'nodes', '--json')).not.toContain(restUrl);
    expect((await findNode(victim))?.restUrl).toBe(invited.url);
  });

  it('is found with its second node when the first is removed', async () => {
    expect(await das('first', 'node', 'remove', worker, '--json')).toMatch(/same invitation.*twin/);
    await das('first', 'node', 'remove', twin);
    await Promise.all([thief, second].map(({ nats }) => nats.closed()));
    expect(await findNode(worker)).toBeUndefined();
    expect(await findNode(twin)).toBeUndefined();
  });

  it('has seen no token and no secret of another job', async () => {
    const token = (await readFile(join(first, 'token'), 'utf8')).trim();
    expect(listReceived('job-ended')).not.toEqual([]);
    expect([token, hashToken(token), secret].flatMap(listReceived)).toEqual([]);
  });
});

describe('a running worker that is admitted again as reserved', () => {
  const host = parseNodeId('host');
  const home = getJoinHome(join(folder, 'host'));
  const secret = 'a-secret-of-an-unnamed-job';
  const received: string[] = [];
  let thief: Awaited<ReturnType<typeof connectAs>>;

  async function post(path: string, body: object, status: number): Promise<unknown> {
    const token = await readFile(join(first, 'token'), 'utf8');
    const { ca } = await readCredential(home, host);
    const sent = request(invited.url).post(path).ca(ca).auth(token.trim(), { type: 'bearer' });
    return (await sent.send(body).expect(status)).body;
  }

  async function admit(isReserved: boolean, role = 'worker', status = 201): Promise<void> {
    const { invitation } = JSON.parse(await das('first', 'node', 'invite', '--role', role, '--json')) as typeof invited;
    const name = role === 'worker' ? host : 'control';
    const { certificateRequest, natsKey: newKey } = await createNodeKeys(name, []);
    const natsKey = role === 'worker' ? toNatsKey((await readCredential(home, host)).natsSeed) : newKey;
    const applicant = { name, natsKey, certificateRequest, version: contracts.softwareVersion, clock: Date.now() };
    const permit = { slots: 1, labels: { zone: 'host' }, isReserved };
    await post('/v1/nodes/join', { ...applicant, invitation: invitation.split('.')[0], permit }, status);
  }

  beforeAll(async () => {
    await das('far', 'down');
    const { invitation } = JSON.parse(await das('first', 'node', 'invite', '--json')) as typeof invited;
    await das('host', 'join', invited.url, invitation, '--name', host, '--detach');
    await until('the worker reports its sandbox', async () => (await findNode(host))?.sandbox);
    await admit(true);
    thief = await connectAs(home, host);
    for (const subject of contracts.listPermissions('worker').subscribe)
      thief.nats.subscribe(subject.replaceAll('{{name()}}', host), {
        callback: (error, message) => void (error ?? received.push(`${message.subject} ${message.string()}`)),
      });
    await thief.nats.flush();
    const script = `import das\ndef map(n):\n    with das.lock("${secret}"): return das.node\n`;
    await writeFiles(folder, { 'unnamed.py': script, [`${secret}/x`]: '' });
  });
  afterAll(() => das('host', 'down'));

  const runUnnamed = (...words: string[]) => das('first', 'run', 'unnamed.py', '--range', '0:8', ...words);

  it('gets nothing of the jobs that do not name it', async () => {
    await until('the worker is reserved', async () => /host +alive, reserved/.test(await das('first', 'nodes')));
    expect(await runUnnamed('--env', `KEY=${secret}`)).toBe('"node-1"\n'.repeat(8));
    const { id: job } = JSON.parse(await das('first', 'job', 'last', '--json')) as contracts.JobView;
    await expect(thief.bus.request(contracts.getJob, { job }, patient)).rejects.toMatchObject({
      code: 'NOT_YOUR_ATTEMPT',
    });
    for (const label of ['zone=host', `id=${(await findNode(host))!.id}`])
      await expect(runUnnamed('--label', label)).rejects.toThrow('host is reserved');
    await expect(runUnnamed('--set', `venv=${join(folder, secret)}`)).rejects.toThrow('virtual environment');
    await runUnnamed('--read', join(folder, secret)).catch(() => undefined);
    expect(await das('first', 'exec', '--each', '--', 'echo', secret)).toBe(`node-1: ${secret}\n`);
    await thief.nats.flush();
    expect(received.filter((message) => message.includes('lock-released'))).not.toEqual([]);
    expect(received.filter((message) => message.includes(secret) || message.includes(`.execution.${host}.`))).toEqual(
      [],
    );
  });

  it('runs a job that names it, and also the retry of this job', async () => {
    const code = { language: 'python', filename: 'named.py', text: 'import das\ndef map(n): return das.node\n' };
    const spec = { code, input: { items: [1] }, hosts: { [victim]: 0, [host]: null } };
    await post('/v1/jobs', { ...spec, origin: { client: '', folder, sources: [] } }, 202);
    expect(await das('first', 'results', 'last', '--follow')).toBe('"host"\n');
    expect(await das('first', 'retry', 'last', '--all')).toBe('"host"\n');
    expect(await das('first', 'exec', '--node', host, '--', 'echo', 'hello')).toBe('hello\n');
  });

  it('serves all jobs after a further admission, without a restart', async () => {
    await admit(false);
    expect(await runUnnamed('--label', 'zone=host')).toBe('"host"\n'.repeat(8));
  });

  it('cannot be a control node', () => admit(true, 'control', 400));
});
