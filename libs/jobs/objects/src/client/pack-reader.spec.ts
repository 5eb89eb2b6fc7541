import { sha256 } from '@das/bundles';
import { PackReader } from './pack-reader.js';

const object = sha256('onetwo');
const toFile = (text: string, offset: number) => ({ sha256: sha256(text), bytes: 3, pack: { object, offset } });

function openReader(stored: string, bytes = stored.length, files?: number) {
  const calls: string[] = [];
  const reader = new PackReader({
    get: async () => ({ sha256: object, key: 'k', bytes, files }),
    reportCorruption: async () => void calls.push('reportCorruption'),
    async *read() {
      calls.push('read');
      yield Buffer.from(stored);
    },
  });
  return { reader, calls };
}

describe('PackReader', () => {
  it('reads a pack once, and does not doubt it because of a wrong offset', async () => {
    const { reader, calls } = openReader('onetwo');
    expect(await reader.read(toFile('two', 3))).toEqual(Buffer.from('two'));
    await expect(reader.read(toFile('one', 1))).rejects.toMatchObject({ code: 'OBJECT_MISMATCH' });
    expect(calls).toEqual(['read']);
  });

  it('reports a damaged pack', async () => {
    const { reader, calls } = openReader('onetwX');
    await expect(reader.read(toFile('two', 3))).rejects.toMatchObject({ code: 'OBJECT_MISMATCH' });
    expect(calls).toEqual(['read', 'reportCorruption']);
  });

  it('does not let a reader report a code bundle as damaged', async () => {
    const { reader, calls } = openReader('bundle', 6, 1);
    await expect(reader.read(toFile('two', 3))).rejects.toThrow('not a pack');
    expect(calls).toEqual([]);
  });

  it('does not load a large object into memory', async () => {
    const { reader, calls } = openReader('onetwo', 2 ** 30);
    await expect(reader.read(toFile('two', 3))).rejects.toThrow('too large');
    expect(calls).toEqual([]);
  });
});
