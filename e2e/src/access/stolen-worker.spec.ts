// @tier always
import { readFile, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { sha256 } from '@das/bundles';
import * as contracts from '@das/contracts';
import type { AttemptRef, NodeCredential, NodeView, Operation } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { NatsMessageBus, TypedServiceBus } from '@das/messaging';
import { SystemClock, createId } from '@das/platform';
import { getJoinHome, readState } from '@das/supervisor';
import { createTestFolder } from '@das/testing/folder';
import { type NatsConnection, connect, jwtAuthenticator } from '@nats-io/transport-node';
import { needsCluster, patientDetectors, until, writeFiles } from '../harness.js';
import { runAtHome } from './homes.js';

needsCluster();

const folder = createTestFolder();
const [first, far] = [join(folder, 'first'), getJoinHome(join(folder, 'far'))];
const [victim, worker] = [parseNodeId('node-1'), parseNodeId('far')];
const env = { ...patientDetectors, XDG_CONFIG_HOME: join(folder, 'config'), DAS_SLOTS: '1', DAS_TLS: 'on' };

async function das(home: string, ...words: string[]): Promise<string> {
  const { code, stdout, stderr } = await runAtHome(join(folder, home), words, folder, env);
  if (code !== 0) throw new Error(stderr);
  return stdout;
}

async function readLog(home: string): Promise<string> {
  const names = await readdir(join(home, 'log'));
  return (await Promise.all(names.map((name) => readFile(join(home, 'log', name), 'utf8')))).join('');
}

const readCredential = async (home: string, name: string) =>
  JSON.parse(await readFile(join(home, 'credentials', `${name}.json`), 'utf8')) as NodeCredential;

const connections: NatsConnection[] = [];

/** Connects with a copy of the credential of a node. */
async function connectAs(home: string, name: string) {
  const { natsJwt = '', natsSeed, ca } = await readCredential(home, name);
  const nats = await connect({
    servers: (await readState(first))?.nats?.url,
    timeout: 60_000,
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

beforeAll(async () => {
  await writeFiles(folder, scripts);
  await das('first', 'up', '--detach', '--nodes', '1');
  const invited = JSON.parse(await das('first', 'node', 'invite', '--json')) as { url: string; invitation: string };
  await das('far', 'join', invited.url, invited.invitation, '--name', worker, '--detach');
  await until('the worker reports its sandbox', async () => {
    const { nodes } = JSON.parse(await das('first', 'nodes', '--json')) as { nodes: NodeView[] };
    return nodes.some(({ name, sandbox }) => name === worker && sandbox !== undefined);
  });
});
afterAll(async () => {
  await Promise.all(connections.map((nats) => nats.close()));
  await das('far', 'down').finally(() => das('first', 'down'));
});

it('an honest worker runs all steps and a command without a refusal', async () => {
  const job = (await das('first', 'run', 'steps.py', '--node', worker, '--rate', '100000/s', '--detach')).trim();
  expect(await das('first', 'results', job, '--follow')).toMatch(/2450[^]*2500/);
  expect(await das('first', 'logs', job)).toContain('a line of the log');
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
  expect(await run('input.bin', worker)).toContain('[0,1048576,1500000]');
  await run('foreign.bin', victim);
  const { bus } = await connectAs(far, worker);
  const objects = [sha256(Buffer.alloc(300_000, 'f'))];
  await expect(bus.request(contracts.findObjects, { objects })).rejects.toMatchObject({ code: 'NOT_YOUR_ATTEMPT' });
});

describe('a stolen worker credential, while another node runs a job', () => {
  const gate = { name: 'gate', holder: { kind: 'client', token: 'test' }, ttlMs: 600_000 } as const;
  let thief: Awaited<ReturnType<typeof connectAs>>;
  let owner: typeof thief;
  let result: Promise<string>;
  let attempt: AttemptRef;

  beforeAll(async () => {
    [thief, owner] = await Promise.all([connectAs(far, worker), connectAs(first, victim)]);
    await owner.bus.request(contracts.acquireLock, gate);
    result = das('first', 'run', 'gated.py', '--range', '0:4', '--node', victim, '--items-per-part', '4');
    attempt = await until('the job runs', async () => {
      const [item] = (await owner.bus.request(contracts.listNodeItems, { limit: 1 })).body.items;
      return item && { job: item.job, generation: 1, part: item.part, attempt: 1 };
    });
  });

  const send = (operation: Operation<unknown, unknown>, body: object = {}, bus = thief.bus): Promise<unknown> =>
    bus.request(operation, body, { node: victim }).then(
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
      expect([message.name, await send(operation)]).toEqual([message.name, 'BUS_FORBIDDEN']);
    }
    expect(await send(contracts.claimTerm, { node: worker, above: 1 })).toBe('BUS_FORBIDDEN');
    expect(await send(contracts.currentTerm)).toBe('accepted');
    expect(await send(contracts.currentTerm, {}, thief.speakAs(victim))).toBe('BUS_FORBIDDEN');
    await expect(thief.nats.request('$JS.API.INFO')).rejects.toThrow(/Permissions Violation/);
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
      expect([operation.name, await send(operation, body)]).toEqual([operation.name, 'NOT_YOUR_ATTEMPT']);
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
    await owner.bus.request(contracts.releaseLock, gate);
    expect(await result).toBe('0\n1\n4\n9\n');
  });
});
