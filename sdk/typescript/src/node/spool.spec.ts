import { FormWithInput, type SpooledLines, assembleSubmission, freeLines } from '../submission.js';
import { encodeForm, heldCharsMax, readBatches, spoolLines } from './spool.js';

/** Characters of several bytes cross the borders of chunks. */
const createLine = (index: number): string => JSON.stringify(`${index} ${'é'.repeat(1_000)}`);
const lines = Array.from({ length: Math.ceil((2 * heldCharsMax) / 1_000) }, (_, index) => createLine(index));

describe('the lines of a submission', () => {
  it('stay in memory if they are few', async () => {
    expect(await spoolLines(['1', '2'])).toEqual(['1', '2']);
    expect(await spoolLines([])).toEqual([]);
  });

  it('are read no faster than the file takes them', async () => {
    // A write ends in a later turn of the event loop, so a reader that did not wait for it would read all lines in one turn.
    let charsOfTurn = 0;
    let charsMax = 0;
    async function* readCursor(): AsyncGenerator<string, void> {
      for (const line of lines) {
        if (charsOfTurn === 0) process.nextTick(() => (charsOfTurn = 0));
        charsOfTurn += line.length;
        charsMax = Math.max(charsMax, charsOfTurn);
        yield line;
      }
    }
    const spooled = await spoolLines(readCursor());
    const read = await Array.fromAsync(readBatches(spooled)).finally(() => freeLines(spooled));
    expect(charsMax).toBeLessThan(1.01 * heldCharsMax);
    expect(read.flat().join()).toBe(lines.join());
  });

  it('fail with the error of a cursor that has filled a part of the file', async () => {
    const error = new Error('the connection was lost');
    async function* readCursor(): AsyncGenerator<string, void> {
      yield* lines;
      throw error;
    }
    await expect(spoolLines(readCursor())).rejects.toBe(error);
  });

  it('become the last part of a form, which can be sent again', async () => {
    const spooled = (await spoolLines(lines)) as SpooledLines;
    const submission = assembleSubmission({ name: 'n' }, { fields: {}, archive: new Blob(['zip']) }, spooled);
    expect(submission).toBeInstanceOf(FormWithInput);
    const { body, type } = await encodeForm(submission as FormWithInput);
    const send = async (): Promise<Buffer<ArrayBuffer>> =>
      Buffer.concat(await Array.fromAsync(body.stream(), (chunk) => Buffer.from(chunk)));
    const first = await send();
    const second = await send().finally(() => spooled.close());
    expect(second.equals(first)).toBe(true);
    expect(first).toHaveLength(body.size);
    const form = await new Response(first, { headers: { 'content-type': type } }).formData();
    expect([...form.keys()]).toEqual(['spec', 'code', 'input']);
    expect(await (form.get('input') as Blob).text()).toBe(`${lines.join('\n')}\n`);
  });
});
