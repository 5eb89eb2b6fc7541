import { chmod, mkdir, readFile, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseNodeId } from '@das/kernel';
import { ConfigError, StartError } from '@das/platform';
import { FakeClock } from '@das/testing';
import { toKeyFingerprint } from './key-text.js';
import { GossipCluster, someKey } from '../testing/gossip-cluster.js';

/** Sources, storage and rotation of the gossip keys. */
describe('the gossip keys', () => {
  const a = parseNodeId('node-a');
  const b = parseNodeId('node-b');
  const c = parseNodeId('node-c');
  const first = someKey(1);
  const second = someKey(2);
  let cluster: GossipCluster;

  beforeEach(async () => {
    cluster = await new GossipCluster(new FakeClock()).begin();
  });
  afterEach(() => cluster.end());

  const startWith = async (node: typeof a, keys: readonly string[]): Promise<void> => {
    await cluster.start(node, { DAS_GOSSIP_KEYRING_FILE: await cluster.keyring(`${node}.keyring`, keys) });
  };
  const formatRing = (...keys: string[]): string => JSON.stringify({ revision: 0, keys });
  const readKeyring = async (file: string): Promise<unknown> => JSON.parse(await readFile(file, 'utf8')) as unknown;
  const meet = (one: typeof a, other: typeof a, withinMs = 3_000) =>
    cluster.until(async () => (await cluster.states(one))[other] === 'alive', withinMs);

  it('are derived from the cluster token by nodes that start together, and stored for the owner only', async () => {
    await Promise.all([cluster.start(a), cluster.start(b)]);
    await meet(a, b);
    const file = join(cluster.home(a), 'gossip', `${a}.keyring`);
    expect(await readKeyring(file)).toEqual(await readKeyring(join(cluster.home(b), 'gossip', `${b}.keyring`)));
    expect((await stat(file)).mode & 0o777).toBe(0o600);
    expect((await cluster.stats(a)).encrypted).toBe(true);
  });

  it('are requested from the cluster by a node without keys before its gossip starts', async () => {
    await startWith(a, [second, first]);
    await cluster.start(b);
    await meet(a, b);
    expect(await readKeyring(join(cluster.home(b), 'gossip', `${b}.keyring`))).toEqual({
      revision: 0,
      keys: [second, first],
    });
    expect(cluster.lines.filter((line) => line.includes('does not have'))).toEqual([]);
  });

  it('are read from an existing keyring file', async () => {
    const home = join(cluster.home(a), 'gossip');
    await mkdir(home, { recursive: true });
    await writeFile(join(home, `${a}.keyring`), formatRing(first), { mode: 0o600 });
    await cluster.start(a);
    expect((await cluster.keys(a, 'list')).keys).toEqual([
      { fingerprint: toKeyFingerprint(first), bytes: 32, primary: true },
    ]);
  });

  it('are optional on a loopback address, with a warning', async () => {
    await cluster.start(a, { DAS_NATS_TOKEN: '' });
    expect(cluster.lines).toContainEqual(expect.stringContaining('gossip is not encrypted'));
    expect((await cluster.stats(a)).notes['plaintext']).toBe(1);
  });

  it.each([
    ['127.0.0.1', true],
    ['::1', true],
    ['here', true],
    ['10.0.0.1', false],
    ['0.0.0.0', false],
    ['127.looks.local', false],
    ['localhost', false],
  ])('may be missing on %s only if no other machine can reach it', async (bind, starts) => {
    cluster.hosts.set('here', '127.0.0.7').set('127.looks.local', '10.0.0.1').set('localhost', '10.0.0.1');
    const start = cluster.start(c, { DAS_NATS_TOKEN: '', DAS_GOSSIP_BIND: bind });
    expect((await start.catch((error: unknown) => error)) instanceof StartError).toBe(!starts);
  });

  it.each([
    ['other users can read the file', 0o644, formatRing(first), 'can be read by other users (mode 644)'],
    ['the file is not JSON', 0o600, 'secret', 'is not JSON'],
    ['the file contains no key', 0o600, formatRing(), 'is invalid'],
    ['a key has an invalid size', 0o600, formatRing(first, 'c2hvcnQ='), 'key 2: expected base64 of 16, 24 or 32 bytes'],
    ['the file has no revision', 0o600, JSON.stringify({ keys: [first] }), 'is invalid'],
    ['the file is too large', 0o600, ' '.repeat(20_000), 'is larger than'],
  ])('are rejected if %s, and do not appear in the error', async (_reason, mode, content, words) => {
    const file = cluster.file('keys');
    await writeFile(file, content);
    await chmod(file, mode);
    const refusal: unknown = await cluster.start(a, { DAS_GOSSIP_KEYRING_FILE: file }).catch((error: unknown) => error);
    expect(refusal).toBeInstanceOf(ConfigError);
    expect((refusal as Error).message).toContain(words);
    expect((refusal as Error).message).not.toMatch(/secret|AQEBAQ/);
  });

  it('must exist if DAS_GOSSIP_KEYRING_FILE is set', async () => {
    const refusal = cluster.start(a, { DAS_GOSSIP_KEYRING_FILE: cluster.file('nowhere') });
    await expect(refusal).rejects.toThrow(/keyring file .*nowhere does not exist/);
  });

  it('are rotated in memory and on disk while the cluster runs', async () => {
    await startWith(a, [first]);
    await startWith(b, [first]);
    await meet(a, b);
    for (const action of ['install', 'use', 'remove'] as const) {
      for (const node of [a, b]) {
        expect((await cluster.keys(node, action, action === 'remove' ? first : second)).outcome).toBe('done');
        await cluster.pass(2_000);
      }
    }
    // `use` and `remove` each increase the revision by one. `install` does not change it.
    expect(await readKeyring(cluster.file(`${a}.keyring`))).toEqual({ revision: 2, keys: [second] });
    expect((await stat(cluster.file(`${a}.keyring`))).mode & 0o777).toBe(0o600);
    await cluster.pass(5_000);
    expect(await cluster.states(b)).toEqual({ [a]: 'alive', [b]: 'alive' });
    expect(cluster.told.filter((line) => /suspected|dead/.test(line))).toEqual([]);
    expect(cluster.lines.filter((line) => line.includes(first) || line.includes(second))).toEqual([]);
  });

  it('stay unchanged if an action is refused, and the reply has the reason', async () => {
    await startWith(a, [first]);
    expect(await cluster.keys(a, 'use', second)).toMatchObject({
      outcome: 'refused',
      reason: expect.stringContaining('install it first'),
    });
    expect(await cluster.keys(a, 'remove', toKeyFingerprint(first))).toMatchObject({ outcome: 'refused' });
    expect(await cluster.keys(a, 'install', 'c2hvcnQ=')).toMatchObject({
      outcome: 'refused',
      reason: expect.stringContaining('not a key'),
    });
    expect(await readKeyring(cluster.file(`${a}.keyring`))).toEqual({ revision: 0, keys: [first] });
  });

  it('are not changed in memory if the file cannot be written', async () => {
    await startWith(a, [first]);
    await mkdir(cluster.file(`${a}.keyring.new`));
    await writeFile(join(cluster.file(`${a}.keyring.new`), 'in the way'), '');
    const reply = await cluster.keys(a, 'install', second);
    expect(reply).toMatchObject({ outcome: 'refused', reason: expect.stringContaining('cannot be written') });
    expect(reply.keys).toHaveLength(1);
  });
});
