import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { parseFrames } from '@das/contracts';
import { OutputFile } from './output-file.js';

describe('the output file of a command', () => {
  let folder: string;
  const held: boolean[] = [];
  beforeEach(() => (folder = createTestFolder()));
  const open = (bytesMax = 1e9, name = 'out') => new OutputFile(join(folder, name), bytesMax, (is) => held.push(is));
  const readAll = async (file: OutputFile): Promise<{ text: string; sizes: number[] }> => {
    let text = '';
    const sizes: number[] = [];
    for (let page = await file.read(); page.raw.length > 0; page = await file.read()) {
      expect(page.from).toBe(text.length);
      for (const { data } of parseFrames(page.raw).frames) text += Buffer.from(data).toString();
      sizes.push(page.raw.length);
      file.confirm(page);
    }
    return { text, sizes };
  };

  it('returns all bytes in order, in pages of complete frames', async () => {
    const file = open();
    const chunks = Array.from({ length: 40 }, (_, n) => String(n % 10).repeat(100_000));
    for (const [n, chunk] of chunks.entries()) file.add(n % 3 === 0 ? 'stderr' : 'stdout', Buffer.from(chunk));
    await file.flush();
    const { text, sizes } = await readAll(file);
    expect(text).toBe(chunks.join(''));
    expect(sizes.every((size) => size <= 1024 * 1024)).toBe(true);
    file.add('stdout', Buffer.from('more'));
    await file.flush();
    expect(await file.read()).toMatchObject({ from: 4_000_000, stdoutBytes: 2_600_000, isLast: true });
    await file.delete();
    expect(existsSync(join(folder, 'out'))).toBe(false);
  });

  it('drops and counts the output beyond its limit', async () => {
    const file = open(5);
    for (const text of ['abc', 'def', 'ghi']) file.add('stdout', Buffer.from(text));
    await file.flush();
    expect({ text: (await readAll(file)).text, droppedBytes: file.droppedBytes }).toEqual({
      text: 'abcde',
      droppedBytes: 4,
    });
    await file.delete();
  });

  it('drops output that the disk rejects, so that the command can continue', async () => {
    const file = open(1e9, 'missing/out');
    file.add('stdout', Buffer.from('abc'));
    await file.flush();
    expect(await file.read()).toMatchObject({ raw: { length: 0 }, isLast: true });
    expect(file.droppedBytes).toBe(3);
  });
});
