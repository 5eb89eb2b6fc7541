import { type OpenPart, limits, formatPartId } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { takeFittingJson, takeFittingParts, pages } from './reply-pages.js';

const part = (name: string, attempts: number): OpenPart => {
  const node = parseNodeId(name);
  const live = Array.from({ length: attempts }, (_, i) => ({ attempt: 100_000 + i, node }));
  const from = Number.MAX_SAFE_INTEGER - 2;
  const to = Number.MAX_SAFE_INTEGER - 1;
  return {
    part: formatPartId('gather', from, to, 30_000),
    kind: 'gather',
    from,
    to,
    tries: 30_000,
    avoid: node,
    state: 'assigned',
    lastAttempt: 100_000 + attempts,
    live,
  };
};

describe('a page of open parts', () => {
  it.each([
    ['short names', 'n', 0],
    ['ordinary names', 'node-1', 1],
    ['long names', 'n'.repeat(64), 2],
    ['many attempts', 'n'.repeat(64), 100],
  ])('fits into a message, and uses at least half of it: %s', (_, name, attempts) => {
    const page = takeFittingParts(
      Array<OpenPart>(2 * pages.openPartsMax).fill(part(name, attempts)),
      limits.pageBytesMax,
    );
    const bytes = JSON.stringify(page).length;
    expect(bytes).toBeLessThanOrEqual(limits.pageBytesMax);
    if (page.length < pages.openPartsMax) expect(bytes).toBeGreaterThan(limits.pageBytesMax / 2);
  });
});

it('measures a page in bytes, not in characters', () => expect(takeFittingJson(['€€€', '€€€'], 20)).toHaveLength(1));
