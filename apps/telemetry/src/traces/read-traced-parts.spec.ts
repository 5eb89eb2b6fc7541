import { type ListedPart, formatPartId, parsePartId } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { readTracedParts } from './read-traced-parts.js';

const attempt = { attempt: 1, node: parseNodeId('a'), term: 1, state: 'ended', startedAt: 0 } as const;

/** Reads a job whose store returns one part in each page. */
const readJob = (parts: number) =>
  readTracedParts(async ({ after }) => {
    const from = after === undefined ? 0 : parsePartId(after)!.to;
    const name = { kind: 'map', from, to: from + 1, tries: 0 } as const;
    const part: ListedPart = {
      ...name,
      part: formatPartId('map', from, from + 1, 0),
      state: 'cancelled',
      attempts: [attempt],
    };
    return { parts: [part], more: name.to < parts };
  });

it('reads all pages of a job', async () => {
  expect(await readJob(3)).toMatchObject({ total: 3, unreadAfter: undefined });
});

it('stops at the limit of pages, and names the last part that it has read', async () => {
  expect(await readJob(Infinity)).toMatchObject({ total: 1_000, unreadAfter: 'map:999-1000' });
});
