import { limits } from '@das/contracts';
import type { LoggedEvent } from '@das/messaging';
import { type JobId, type PartId, parseNodeId } from '@das/kernel';
import { collectLines } from './log-lines.js';

const about = {
  event: 'log',
  job: 'j' as JobId,
  at: 5,
  node: parseNodeId('n'),
  part: 'map:0-1' as PartId,
  attempt: 1,
} as const;
async function* events(count: number, after = 0, padding = ''): AsyncGenerator<LoggedEvent> {
  for (let seq = after + 1; seq <= count; seq++)
    yield {
      seq,
      event: { ...about, stream: seq % 2 === 0 ? 'stderr' : 'stdout', lines: [`${seq}a`, `${seq}b${padding}`] },
    };
}
const texts = ({ lines }: { lines: { text: string }[] }): string[] => lines.map(({ text }) => text);

describe('collectLines', () => {
  it.each([
    [{ search: '1A' }, ['1a']],
    [{ search: '1A', after: 0 }, ['1a']],
    [{ search: 'a', stream: 'stderr' }, ['2a', '4a']],
    [{ search: '3', node: 'n', part: '1' }, ['3a', '3b']],
    [{ search: '3', part: 'map:0-1' }, ['3a', '3b']],
    [{ node: 'other' }, []],
    [{ part: '2' }, []],
  ] as const)('applies the filter %j to the whole log, before the limit', async (filter, found) => {
    const page = await collectLines(events(5), { limit: 2, ...filter });
    expect(texts(page)).toEqual(found);
    expect(page.omitted).toEqual(0);
    expect(page.next).toEqual(5);
  });

  it('returns the newest lines first, and counts the older ones', async () => {
    const found = await collectLines(events(10), { after: undefined, limit: 3 });
    expect(texts(found)).toEqual(['9b', '10a', '10b']);
    expect(found.next).toBe(10);
    expect(found.omitted).toBe(17);
    expect(found.lines[0]).toMatchObject({ at: 5, node: 'n', part: 'map:0-1', err: false });
  });

  it('continues after a position, and returns every line once', async () => {
    const all: string[] = [];
    for (let after = 0; after < 5;) {
      const page = await collectLines(events(5, after), { after, limit: 3 });
      all.push(...texts(page));
      after = page.next;
    }
    expect(all).toEqual([1, 2, 3, 4, 5].flatMap((seq) => [`${seq}a`, `${seq}b`]));
    expect(await collectLines(events(5, 5), { after: 5, limit: 3 })).toEqual({
      lines: [],
      next: 5,
      omitted: 0,
      more: false,
    });
  });

  describe('with long lines', () => {
    // JSON needs six bytes for each of these characters.
    const padding = '\u0001'.repeat(8_000);
    const countBytes = (page: object): number => Buffer.byteLength(JSON.stringify(page));

    it('returns as many of the newest lines as fit into a message', async () => {
      const page = await collectLines(events(100, 0, padding), { after: undefined, limit: 1_000 });
      expect(countBytes(page)).toBeLessThan(limits.payloadBytesMax);
      expect(texts(page).at(-2)).toBe('100a');
      expect(page.lines.length + page.omitted).toBe(200);
    });

    it('returns every line once, in pages that fit into a message', async () => {
      const all: number[] = [];
      for (let after = 0, more = true; more;) {
        const page = await collectLines(events(100, after, padding), { after, limit: 1_000 });
        expect(countBytes(page)).toBeLessThan(limits.payloadBytesMax);
        all.push(...texts(page).map((text) => Number.parseInt(text)));
        ({ next: after, more } = page);
      }
      expect(all).toEqual(Array.from({ length: 200 }, (_, i) => Math.floor(i / 2) + 1));
    });

    it('returns an event that is larger than a page', async () => {
      const page = await collectLines(events(2, 0, 'x'.repeat(limits.pageBytesMax)), { after: 0, limit: 1_000 });
      expect({ lines: page.lines.length, next: page.next, more: page.more }).toEqual({ lines: 2, next: 1, more: true });
    });
  });
});
