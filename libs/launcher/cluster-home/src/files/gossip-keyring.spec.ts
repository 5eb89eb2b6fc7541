import { readFileSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { ensureKeyrings, getKeyringFile } from './gossip-keyring.js';

describe('ensureKeyrings', () => {
  let home: string;
  beforeEach(() => {
    home = createTestFolder();
  });
  interface Ring {
    readonly revision: number;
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
    // A keyring with revision 1 replaces a keyring with revision 0, which other nodes may have derived from the token.
    expect(readKeyring('a').revision).toBe(1);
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
    const [derived, old, newest] = [0, 2, 5].map((revision) => ({ revision, keys: [key(revision)] }));
    for (const [node, ring] of Object.entries({ a: derived, b: old, c: newest })) keep(node, ring);
    await ensureKeyrings(home, ['a', 'b', 'c', 'd']);
    expect(['a', 'b', 'c', 'd'].map(readKeyring)).toEqual([derived, old, newest, newest]);
  });

  it.each([
    '',
    '{"revision":1,"keys":["c2hvcnQ="]}',
    '{"revision":1,"keys":[]}',
    'null',
    '{"revision":1}',
    '{"revision":"1","keys":["AQEBAQEBAQEBAQEBAQEBAQ=="]}',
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
