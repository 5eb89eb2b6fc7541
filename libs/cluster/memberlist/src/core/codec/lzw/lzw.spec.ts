import { createRng } from '../../random.js';
import { lzw } from './codes.js';
import { decodeLzw } from './decoder.js';
import { encodeLzw } from './encoder.js';

/** Packs codes without ever clearing the table, as other encoders may do. The first code must be a clear code. */
function packCodes(codes: readonly number[]): Uint8Array {
  const bits = codes.flatMap((code, at) => {
    const width = Math.min(lzw.lastWidth, (lzw.end + Math.max(0, at - 1)).toString(2).length);
    return Array.from({ length: width }, (_, bit) => (code >> bit) & 1);
  });
  const toByte = (at: number): number => bits.slice(at, at + 8).reduce((byte, bit, i) => byte | (bit << i), 0);
  return Uint8Array.from({ length: Math.ceil(bits.length / 8) }, (_, at) => toByte(8 * at));
}

describe('LZW', () => {
  const rng = createRng(1);
  const noise = Uint8Array.from({ length: 20_000 }, () => Math.floor(rng() * 256));

  it.each([
    ['no bytes', new Uint8Array()],
    ['noise that fills the table several times', noise],
    ['a long run of one byte', new Uint8Array(50_000).fill(7)],
  ])('restores %s', (_, value) => {
    const decoded = decodeLzw(encodeLzw(value), value.length);
    expect(decoded.ok && Buffer.compare(decoded.value, value)).toBe(0);
  });

  it('keeps using a full table if the encoder does not clear it', () => {
    const literals = [...noise.subarray(0, 5_000)];
    const decoded = decodeLzw(packCodes([lzw.clear, ...literals, lzw.end + 1, lzw.end]), 10_000);
    expect(decoded.ok && [...decoded.value]).toEqual([...literals, ...literals.slice(0, 2)]);
  });

  it.each([
    ['is truncated', [lzw.clear, 1, 2]],
    ['has an unknown code', [lzw.clear, 1, 300, lzw.end]],
    ['more than 2 bytes', [lzw.clear, 1, 2, 3, lzw.end]],
  ])('reports invalid data: %s', (reason, codes) =>
    expect(JSON.stringify(decodeLzw(packCodes(codes), 2))).toContain(reason),
  );
});
