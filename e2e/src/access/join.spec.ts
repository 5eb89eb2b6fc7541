import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { type AddressInfo, connect, createServer } from 'node:net';
import { join } from 'node:path';
import type { MembersView, NodeCredential, NodeView } from '@das/contracts';
import { getJoinHome, readState } from '@das/supervisor';
import { createTestFolder } from '@das/testing/folder';
import { startProcess } from '../command-line.js';
import { dasProgram, until, writeFiles } from '../harness.js';

const folder = createTestFolder();
const start = (home: string, words: readonly string[], env: NodeJS.ProcessEnv = {}, input?: string) =>
  startProcess(
    [process.execPath, dasProgram, '--home', join(folder, home), ...words],
    folder,
    { ...process.env, XDG_CONFIG_HOME: join(folder, 'config'), DAS_SLOTS: '1', ...env },
    input,
  );
const das = (home: string, ...words: string[]) => start(home, words).ended;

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

const [first, far] = [join(folder, 'first'), getJoinHome(join(folder, 'far'))];
const recorded: Buffer[] = [];
let relayPort = 0;
/** Stands between the worker and the relay of the cluster, and records both directions. */
const recorder = createServer((near) => {
  const next = connect(relayPort, '127.0.0.1');
  for (const [from, to] of [[near, next] as const, [next, near] as const]) {
    from.on('data', (data) => recorded.push(data)).on('error', () => undefined);
    from.on('close', () => to.destroy()).pipe(to);
  }
}).unref();

async function listen(server: ReturnType<typeof createServer>): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}

beforeAll(async () => {
  const probe = createServer();
  relayPort = await listen(probe);
  await once(probe.close(), 'close');
  await ask('up', '--detach', '--bind', '127.0.0.1', '--relay-port', String(relayPort));
});
afterAll(async () => {
  await Promise.all(['far', 'twin', 'first'].map((home) => das(home, 'down')));
  recorder.close();
});

// The tests are one story, so each continues where the previous one has ended.
describe('a machine that joins', () => {
  let [url, invitation] = ['', ''];

  it('becomes a worker through a relay, which sees no secret and no item', async () => {
    [url, invitation] = await invite();
    const words = ['join', url, '-', '--name', 'far', '--via', `127.0.0.1:${await listen(recorder)}`, '--detach'];
    expect(await start('far', words, {}, invitation).ended).toMatchObject({
      code: 0,
      stderr: expect.not.stringContaining('error'),
    });
    expect(await waitForNode('far')).toMatchObject({ role: 'worker', state: 'alive', leader: false });

    const [item, variable] = ['a-private-item', 'a-private-variable'];
    await writeFiles(folder, { 'job.py': 'import os\ndef map(x): return [x, len(os.environ["API_KEY"])]\n' });
    const run = ['run', 'job.py', '--node', 'far', '--env', 'API_KEY'];
    const { stdout } = await start('first', run, { API_KEY: variable }, `"${item}"\n`).ended;
    expect(JSON.parse(stdout)).toEqual([item, variable.length]);

    const token = (await readFile(join(first, 'token'), 'utf8')).trim();
    const credential = await readCredential(far, 'far');
    const secrets = [token, invitation.split('.')[0]!, item, variable, credential.variablesKey, credential.natsJwt!];
    const seen = Buffer.concat(recorded).toString('latin1');
    expect(seen).toMatch(/CONNECT api[^]*CONNECT bus/);
    expect([...secrets, ...(await readKeys(far, 'far'))].filter((secret) => seen.includes(secret))).toEqual([]);
    expect([credential.sessionKey, credential.tls, credential.busToken]).toEqual([undefined, undefined, undefined]);
    await expect(readFile(join(far, 'token'))).rejects.toThrow('ENOENT');
  });

  it('explains how to submit jobs, and starts again with or without its arguments', async () => {
    expect((await das('far', 'status')).stderr).toMatch(/is a worker.*das login/s);
    for (const words of [[], [url, invitation]]) {
      expect((await das('far', 'down')).stdout).toMatch(/^stopped /);
      expect((await das('far', 'join', ...words, '--detach')).stdout).toMatch(/^far {2}worker/);
    }
  });

  it('is refused with a used invitation, or with the name of another node', async () => {
    expect((await das('twin', 'join', url, invitation)).stderr).toMatch(/invitation .* is used up.*das node invite/s);
    const again = await invite();
    for (const name of ['far', 'node-1'])
      expect((await das('twin', 'join', ...again, '--name', name)).stderr).toMatch(/already has a node.*--name/s);
  });

  it('loses the broker and the gossip when it is removed, and its job completes', async () => {
    const slow = 'import das, time\ndef map(n):\n    time.sleep(600 if das.node == "far" else 0.05)\n    return n\n';
    await writeFiles(folder, { 'slow.py': slow });
    const run = start('first', ['run', 'slow.py', '--range', '0:100']);
    await until('far has work', async () => (await waitForNode('far')).running > 0);
    const old = await readKeys(far, 'far');
    expect(await ask('node', 'remove', 'far')).toEqual({ name: 'far', role: 'worker', warnings: [] });

    expect((await run.ended).stdout).toBe(Array.from({ length: 100 }, (_, n) => `${n}\n`).join(''));
    await until('far is no member', async () =>
      (await ask<MembersView>('members')).members.every(({ node, state }) => node !== 'far' || state === 'dead'),
    );
    expect(await readKeys(far, 'far')).toEqual(old);
    expect((await readKeys(first, 'node-1')).filter((key) => old.includes(key))).toEqual([]);
    await das('far', 'down');
    expect((await das('far', 'join', '--detach')).stderr).toMatch(/das node invite/);
    expect(await readState(far)).toBeUndefined();
  });

  it('can return as a control node, whose removal replaces the session key', async () => {
    const joined = await das('far', 'join', ...(await invite('--role', 'control')), '--detach');
    expect(joined).toMatchObject({ code: 0, stdout: expect.stringMatching(/^far {2}https:/) });
    const { sessionKey } = await readCredential(far, 'far');
    expect((await readCredential(first, 'node-1')).sessionKey).toBe(sessionKey);
    await ask('node', 'remove', 'far');
    await until('the key differs', async () => (await readCredential(first, 'node-1')).sessionKey !== sessionKey);
  });
});
