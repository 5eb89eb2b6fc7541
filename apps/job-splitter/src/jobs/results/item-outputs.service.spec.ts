import { TextResults } from './item-outputs.service.js';

it('the lines of a command are printed unchanged, however their bytes are divided into chunks', () => {
  const results = Buffer.from('"a \\"b\\""\n""\nnull\n{"$error":{"item":2}}\n"é\\tx"\n');
  for (const size of [1, 7, results.length]) {
    const text = new TextResults();
    const written: Uint8Array[] = [];
    for (let at = 0; at < results.length; at += size) written.push(text.push(results.subarray(at, at + size)));
    expect(Buffer.concat([...written, text.end()]).toString()).toBe('a "b"\n\n{"$error":{"item":2}}\né\tx\n');
  }
});
