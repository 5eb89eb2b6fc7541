// @tier release
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createServer as createHttpsServer } from 'node:https';
import { type AddressInfo, connect, createServer } from 'node:net';
import { join } from 'node:path';
import type { MembersView, NodeCredential, NodeView } from '@das/contracts';
import { getJoinHome, readState } from '@das/cluster-home';
import { connectNats } from '@das/messaging';
import { SystemClock } from '@das/platform/basics';
import { Relay } from '@das/relay';
import { createTestFolder } from '@das/testing/folder';
import { Gate, allowGates } from '../support/gate.js';
import { needsCluster, until, writeFiles } from '../support/harness.js';
import { runAtHome } from './homes.js';
import { startSession, tryHeaders } from './sessions.js';
import { createCertificate } from './three-clients.js';

needsCluster();

const folder = createTestFolder();
const settings = { ...allowGates, XDG_CONFIG_HOME: join(folder, 'config'), DAS_SLOTS: '1' };
const dasWith = (home: string, words: readonly string[], env: NodeJS.ProcessEnv = {}, input?: string) =>
  runAtHome(join(folder, home), words, folder, { ...settings, ...env }, input);
const das = (home: string, ...words: string[]) => dasWith(home, words);

async function ask<T>(...words: string[]): Promise<T> {
  const { code, stdout, stderr } = await das('first', ...words, '--json');
  if (code !== 0) throw new Error(stderr);
  return JSON.parse(stdout) as T;
}
async function invite(...options: string[]): Promise<[string, string]> {
  const { url, invitation } = await ask<{ url: string; invitation: string }>('node', 'invite', ...options);
  return [url, invitation];
}
const readJson = async <T>(...path: string[]): Promise<T> => JSON.parse(await readFile(join(...path), 'utf8')) as T;
const readKeys = async (home: string, node: string) =>
  (await readJson<{ keys: string[] }>(home, 'gossip', `${node}.keyring`)).keys;
const readCredential = (home: string, node: string) => readJson<NodeCredential>(home, 'credentials', `${node}.json`);
const waitForNode = (name: string) =>
  until(`${name} reports its sandbox`, async () =>
    (await ask<{ nodes: NodeView[] }>('nodes')).nodes.find((node) => node.name === name && node.sandbox),
  );

const first = join(folder, 'first');
const far = getJoinHome(join(folder, 'far'));
const clock = new SystemClock();
const readToken = async () => (await readFile(join(first, 'token'), 'utf8')).trim();
const recorded: Buffer[] = [];
let relayPort = 0;
/** Stands between the worker and the relay of the cluster, and records both directions. */
const recorder = createServer((near) => {
  const next = connect(relayPort, '127.0.0.1');
  for (const [from, to] of [[near, next] as const, [next, near] as const]) {
    from.on('data', (data: Buffer) => recorded.push(data)).on('error', () => undefined);
    from.on('close', () => to.destroy()).pipe(to);
  }
}).unref();

async function listen(server: ReturnType<typeof createServer>): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}

/** Submits a job with the token of the admin at a node that has joined, and expects that this node runs it. */
async function runJobAt(node: string, printed: string): Promise<void> {
  const url = new RegExp(`^${node} {2}(https:\\S+)`).exec(printed)?.[1];
  await writeFiles(folder, { 'where.py': 'import das\ndef map(n): return das.node\n' });
  const env = { DAS_URL: url, DAS_TOKEN: await readToken(), DAS_CA_FILE: join(first, 'ca.crt') };
  const ended = await dasWith('client', ['run', 'where.py', '--range', '0:1', '--node', node], env);
  expect({ url, ended }).toMatchObject({ url: expect.any(String), ended: { code: 0, stdout: `"${node}"\n` } });
}

beforeAll(async () => {
  const probe = createServer();
  relayPort = await listen(probe);
  await once(probe.close(), 'close');
  await ask('up', '--detach', '--bind', '127.0.0.1', '--relay-port', String(relayPort));
});

// The tests are one story, so each continues where the previous one has ended.
describe('a machine that joins', () => {
  let url = '';
  let invitation = '';

  afterAll(async () => {
    await Promise.all(['far', 'twin', 'first'].map((home) => das(home, 'down')));
    recorder.close();
  });

  it('becomes a worker through a relay, which sees no secret and no item', async () => {
    [url, invitation] = await invite();
    const words = ['join', url, '-', '--name', 'far', '--via', `127.0.0.1:${await listen(recorder)}`, '--detach'];
    expect(await dasWith('far', words, {}, invitation)).toMatchObject({
      code: 0,
      stderr: expect.not.stringContaining('error'),
    });
    expect(await waitForNode('far')).toMatchObject({ role: 'worker', state: 'alive', leader: false });

    const item = 'a-private-item';
    const variable = 'a-private-variable';
    await writeFiles(folder, { 'job.py': 'import os\ndef map(x): return [x, len(os.environ["API_KEY"])]\n' });
    const run = ['run', 'job.py', '--node', 'far', '--env', 'API_KEY'];
    const { stdout } = await dasWith('first', run, { API_KEY: variable }, `"${item}"\n`);
    expect(JSON.parse(stdout)).toEqual([item, variable.length]);

    const token = await readToken();
    const credential = await readCredential(far, 'far');
    const secrets = [token, invitation.split('.')[0]!, item, variable, credential.variablesKey, credential.natsJwt!];
    const seen = Buffer.concat(recorded).toString('latin1');
    expect(seen).toMatch(/CONNECT api[^]*CONNECT bus/);
    expect([...secrets, ...(await readKeys(far, 'far'))].filter((secret) => seen.includes(secret))).toEqual([]);
    expect({ tls: credential.tls, busToken: credential.busToken }).toEqual({ tls: undefined, busToken: undefined });
    await expect(readFile(join(far, 'token'))).rejects.toThrow('ENOENT');
  });

  it('explains how to submit jobs, and starts again with or without its arguments', async () => {
    expect((await das('far', 'jobs')).stderr).toMatch(/is a worker.*das login/s);
    expect((await das('far', 'status')).stdout).toMatch(/far is ready; worker.*das login/s);
    expect((await das('far', 'doctor')).stdout).toMatch(/^ok +cluster: far is ready; /m);
    for (const words of [[], [url, invitation]]) {
      expect((await das('far', 'down')).stdout).toMatch(/^stopped /);
      expect((await das('far', 'join', ...words, '--detach')).stdout).toMatch(/^far {2}worker/);
    }
  });

  it('is refused with a used invitation, or with the name of another node', async () => {
    expect((await das('twin', 'join', url, invitation)).stderr).toMatch(/invitation .* is used up.*das node invite/s);
    expect((await das('first', 'token', 'list')).stdout).toMatch(/invitation +join +used up/);
    const again = await invite();
    expect((await das('first', 'join', ...again)).stderr).toContain('already runs that cluster');
    for (const name of ['far', 'node-1'])
      expect((await das('twin', 'join', ...again, '--name', name)).stderr).toMatch(/already has a node.*--name/s);
  });

  it.each([
    { shown: 'its own CA', error: /is not the one of the invitation; no secret was sent/ },
    { shown: "a copy of the cluster's CA", error: /certificate/ },
  ])('sends nothing to a relay that ends TLS itself and shows $shown', async ({ shown, error }) => {
    const own = await createCertificate(folder, 'false-ca');
    const ca = shown === 'its own CA' ? own.cert : await readFile(join(first, 'ca.crt'), 'utf8');
    const requests = new Set<string>();
    const impostor = createHttpsServer(await createCertificate(folder, 'false', { ca: 'false-ca' }), (got, reply) => {
      requests.add(`${got.method} ${got.url} ${got.headers.authorization ?? 'without a token'}`);
      reply.end(ca);
    }).unref();
    const urls = [`https://127.0.0.1:${await listen(impostor)}`];
    const relay = new Relay({
      name: 'false',
      clock,
      upstream: { listBrokerUrls: () => urls, listApiUrls: () => urls },
    });
    try {
      const via = `127.0.0.1:${await relay.listenForNeighbours(0, '127.0.0.1')}`;
      expect((await das('twin', 'join', url, invitation, '--via', via)).stderr).toMatch(error);
      expect([...requests]).toEqual(['GET /v1/ca without a token']);
    } finally {
      relay.close();
      impostor.close();
    }
  });

  it('loses the broker and the gossip when it is removed, and its job completes', async () => {
    using gate = new Gate();
    const slow = `import das, os, time\ndef map(n):\n    ${gate.wait}\n    if das.node == "far": time.sleep(600)\n    return n\n`;
    await writeFiles(folder, { 'slow.py': slow });
    const run = das('first', 'run', 'slow.py', '--range', '0:100', '--read', gate.folder);
    await until('far has work', async () => (await waitForNode('far')).running > 0);
    const old = await readKeys(far, 'far');
    expect(await ask('node', 'remove', 'far')).toEqual({ name: 'far', role: 'worker', warnings: [] });
    gate.open();

    expect((await run).stdout).toBe(Array.from({ length: 100 }, (_, n) => `${n}\n`).join(''));
    await until('far is no member', async () =>
      (await ask<MembersView>('nodes', '--wide')).members.every(
        ({ node, state }) => node !== 'far' || state === 'dead',
      ),
    );
    expect(await readKeys(far, 'far')).toEqual(old);
    expect((await readKeys(first, 'node-1')).filter((key) => old.includes(key))).toEqual([]);
    await das('far', 'down');
    expect((await das('far', 'join', '--detach')).stderr).toMatch(/das node invite/);
    expect(await readState(far)).toBeUndefined();
  });

  it('can return as a control node, whose removal ends all sessions', async () => {
    const joined = await das('far', 'join', ...(await invite('--role', 'control')), '--name', 'far', '--detach');
    expect(joined).toMatchObject({ code: 0 });
    await runJobAt('far', joined.stdout);
    const { url } = (await ask<{ caller: { url: string } }>('status')).caller;
    const { ca } = await readCredential(far, 'far');
    const session = await startSession(/https:\S+/.exec(joined.stdout)![0], { token: await readToken() }, ca);
    expect(await tryHeaders(url, session, ca)).toBe(200);
    await ask('node', 'remove', 'far');
    expect(await tryHeaders(url, session, ca)).toBe(401);
  });

  it('cannot get a store, whose access to the database no removal could end', async () => {
    await expect(invite('--role', 'store')).rejects.toThrow(/worker, control, server/);
  });

  it('loses its row and its credential when it stops, if it is temporary', async () => {
    const words = ['join', ...(await invite('--uses', '2')), '--name', 'twin', '--detach'];
    // A container repeats its command in the same home.
    for (const _ of [1, 2]) {
      expect(await dasWith('twin', words, { DAS_LABELS: 'temporary=test' })).toMatchObject({ code: 0 });
      await waitForNode('twin');
      await das('twin', 'down');
      expect(await ask('nodes')).toMatchObject({ nodes: [{ name: 'node-1' }] });
    }
    const { natsJwt = '', natsSeed, ca } = await readCredential(getJoinHome(join(folder, 'twin')), 'twin');
    const options = {
      url: (await readState(first))!.nats!.url,
      name: 'twin',
      getCredential: () => ({ natsJwt, natsSeed, ca }),
    };
    await until('NATS refuses the credential', () =>
      connectNats(options).then(
        (bus) => bus.close().then(() => false),
        (error) => /authoriz|authentic/i.test(String(error)),
      ),
    );
  });

  it('stays listed while it is absent, also after a restart of the cluster', async () => {
    await dasWith('twin', ['join', ...(await invite()), '--detach'], { DAS_LABELS: 'zone=b' });
    for (const home of ['twin', 'first']) await das(home, 'down');
    await ask('up', '--detach');
    const absent = { name: 'twin', state: 'left', labels: { zone: 'b' }, slots: 1, seenAt: expect.any(Number) };
    expect(await ask('nodes')).toMatchObject({ nodes: [{ name: 'node-1', state: 'alive' }, absent] });
    await expect(ask('node', 'remove', 'node-1')).rejects.toThrow('das down');
  });

  it('has caused no refusal of a message of the first node', async () => {
    expect((await readFile(join(first, 'log', 'node-1.log'), 'utf8')).match(/.*Permissions Violation.*/g)).toBeNull();
  });
});
