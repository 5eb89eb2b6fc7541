import type { RunningDetail } from '@das/contracts';
import { parseJobId, parseNodeId } from '@das/kernel';
import type { KnownHeartbeat } from '../../shared/heartbeats.service.js';
import { collectRunning } from './node-items.js';

const job = parseJobId('j-1');
/** The node `n<i>` runs the items from 10 i on. A higher number has the older item. */
const known = Array.from({ length: 500 }, (_, i): KnownHeartbeat => {
  const attempts = [{ job, phase: 'running', items: 0, part: `map:${10 * i}-${10 * i + 10}`, itemMs: i }];
  return { node: `n${i}`, attempts, ageMs: 0 } as never;
});
const describeOn = (node: string) => ({ job, node, ms: 1_000, memoryBytes: 7 }) as RunningDetail;

describe('collectRunning', () => {
  it('asks only the nodes with the oldest items, and uses the heartbeat of a silent one', async () => {
    const asked: string[] = [];
    const list = await collectRunning(known, { job, limit: 2 }, async (node) => {
      if (asked.push(node) === 1) throw new Error('no reply');
      return { items: [describeOn(node)], more: false };
    });
    expect(asked).toEqual(['n499', 'n498']);
    expect(list).toMatchObject({
      items: [{ node: 'n498', memoryBytes: 7 }, { item: 4_990 }],
      more: true,
      silent: ['n499'],
    });
  });

  it('lists the items of one node', async () => {
    const ask = async (node: string) => ({ items: [describeOn(node)], more: false });
    const list = await collectRunning(known, { node: parseNodeId('n3'), limit: 9 }, ask);
    expect(list).toEqual({ items: [describeOn('n3')], more: false, silent: [] });
  });
});
