import { parseJobId, parseNodeId } from '@das/kernel';
import type { KnownHeartbeat } from '../shared/heartbeats.service.js';
import { listRunningItems } from './running-items.js';

const job = parseJobId('j-1');
const hear = (node: string, ageMs: number, ...attempts: object[]): KnownHeartbeat => ({
  node: parseNodeId(node),
  attempts: attempts.map((attempt) => ({ job, phase: 'running', items: 0, ...attempt })) as never,
  ageMs,
});

describe('listRunningItems', () => {
  it('names the current item or step of each attempt, oldest first', () => {
    const first = hear('a', 500, { part: 'map:4-9', items: 3, itemMs: 1_000 }, { part: 'split:0-1', itemMs: 2_000 });
    const second = hear('b', 0, { part: 'map:0-4', itemMs: 90_000, importing: true });
    expect(listRunningItems(job, [first, second])).toMatchObject([
      { step: 'import', part: 'map:0-4', node: 'b', ms: 90_000 },
      { step: 'split', part: 'split:0-1', node: 'a', ms: 2_500 },
      { step: 'map', item: 7, part: 'map:4-9', node: 'a', ms: 1_500 },
    ]);
  });

  it('omits other jobs, and attempts that do not run', () => {
    const attempt = { part: 'map:0-1', itemMs: 1 };
    const others = hear('a', 0, { ...attempt, job: 'j-2' }, { ...attempt, phase: 'committing' });
    expect(listRunningItems(job, [others])).toEqual([]);
  });
});
