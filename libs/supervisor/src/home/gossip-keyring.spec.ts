import { readFileSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { createNodeEnvironment } from '../cluster-options.js';
import { ensureKeyrings, getKeyringFile } from './gossip-keyring.js';

describe('ensureKeyrings', () => {
  let home: string;
  beforeEach(() => void (home = createTestFolder()));
  interface Ring {
    readonly edition: number;
    readonly keys: readonly string[];
  }
  const readKeyring = (node: string): Ring => JSON.parse(readFileSync(getKeyringFile(home, node), 'utf8')) as Ring;
  const key = (seed: number): string => Buffer.alloc(32, seed).toString('base64');
  const keep = (node: string, content: unknown): void =>
    writeFileSync(getKeyringFile(home, node), typeof content === 'string' ? content : JSON.stringify(content));

  it('creates the same new key of 32 bytes for all nodes, readable only for the owner', async () => {
    await ensureKeyrings(home, ['a', 'b']);
    expect(readKeyring('a')).toEqual(readKeyring('b'));
    expect(readKeyring('a').keys.map((one) => Buffer.from(one, 'base64').length)).toEqual([32]);
    // A keyring with edition 1 replaces a keyring with edition 0, which other nodes may have derived from the token.
    expect(readKeyring('a').edition).toBe(1);
    expect(readdirSync(join(home, 'gossip')).sort()).toEqual(['a.keyring', 'b.keyring']);
    expect(['a', 'b'].map((node) => statSync(getKeyringFile(home, node)).mode & 0o777)).toEqual([0o600, 0o600]);
  });

  it('creates different keys in different homes', async () => {
    await ensureKeyrings(join(home, 'one'), ['a']);
    await ensureKeyrings(join(home, 'two'), ['a']);
    const [one, two] = ['one', 'two'].map((name) => readFileSync(getKeyringFile(join(home, name), 'a'), 'utf8'));
    expect(one).not.toBe(two);
  });

  it('keeps existing keyrings, and copies the newest one for an additional node', async () => {
    await ensureKeyrings(home, ['a']);
    const [derived, old, newest] = [0, 2, 5].map((edition) => ({ edition, keys: [key(edition)] }));
    for (const [node, ring] of Object.entries({ a: derived, b: old, c: newest })) keep(node, ring);
    await ensureKeyrings(home, ['a', 'b', 'c', 'd']);
    expect(['a', 'b', 'c', 'd'].map(readKeyring)).toEqual([derived, old, newest, newest]);
  });

  it.each([
    '',
    '{"edition":1,"keys":["c2hvcnQ="]}',
    '{"edition":1,"keys":[]}',
    'null',
    '{"edition":1}',
    '{"edition":"1","keys":["AQEBAQEBAQEBAQEBAQEBAQ=="]}',
    '["AQEBAQEBAQEBAQEBAQEBAQ=="',
  ])('neither copies nor replaces the invalid keyring %j', async (content) => {
    await ensureKeyrings(home, ['a']);
    keep('a', content);
    await expect(ensureKeyrings(home, ['a', 'b'])).rejects.toThrow(/a\.keyring is not a valid keyring/);
    expect(readFileSync(getKeyringFile(home, 'a'), 'utf8')).toBe(content);
    expect(() => readKeyring('b')).toThrow();
  });

  it('ignores an incomplete temporary file that a crash left', async () => {
    await ensureKeyrings(home, ['a']);
    writeFileSync(`${getKeyringFile(home, 'b')}.new`, '["AQ');
    await ensureKeyrings(home, ['a', 'b']);
    expect(readKeyring('b')).toEqual(readKeyring('a'));
  });

  it('creates no keyring if an existing one cannot be read', async () => {
    mkdirSync(getKeyringFile(home, 'a'), { recursive: true });
    await expect(ensureKeyrings(home, ['a', 'b'])).rejects.toThrow('EISDIR');
    expect(() => readKeyring('b')).toThrow();
  });
});

describe('the gossip settings of createNodeEnvironment', () => {
  const createEnvironment = (env: Record<string, string>, more: object, index = 0) =>
    createNodeEnvironment(
      { home: '/h', nodes: ['a'], env, ...more },
      { name: 'a', index, home: '/h', tokenFile: '/h/token', gpus: [] },
      { natsUrl: 'nats://x:1', databaseUrl: 'none' },
    );

  it('are absent by default', () => {
    const names = Object.keys(createEnvironment({}, {})).filter((name) => name.startsWith('DAS_GOSSIP'));
    expect(names).toEqual([]);
  });

  it('contain consecutive ports if a port is set', () => {
    expect([0, 2].map((index) => createEnvironment({ DAS_GOSSIP_PORT: '7946' }, {}, index)['DAS_GOSSIP_PORT'])).toEqual(
      ['7946', '7948'],
    );
    expect(createEnvironment({ DAS_GOSSIP_PORT: '0' }, {}, 2)['DAS_GOSSIP_PORT']).toBe('0');
  });

  it('contain the listen address, unless the operator sets DAS_GOSSIP_BIND', () => {
    expect(createEnvironment({}, { gossipBind: '10.0.0.5' })['DAS_GOSSIP_BIND']).toBe('10.0.0.5');
    expect(createEnvironment({ DAS_GOSSIP_BIND: '10.0.0.9' }, { gossipBind: '10.0.0.5' })['DAS_GOSSIP_BIND']).toBe(
      '10.0.0.9',
    );
  });
});
