import { parseNodeId } from '@das/kernel';
import { Reporters } from './reporters.js';

const a = parseNodeId('a');
const b = parseNodeId('b');
const c = parseNodeId('c');

describe('Reporters', () => {
  it('selects the first node by name that still announces itself', () => {
    const reporters = new Reporters(b);
    expect(reporters.isFirst(0)).toBe(false);
    for (const node of [a, b, c]) reporters.record(node, 0);
    expect(reporters.isFirst(0)).toBe(false);
    reporters.record(b, 3_000);
    expect(reporters.isFirst(3_000)).toBe(false);
    expect(reporters.isFirst(3_001)).toBe(true);
    reporters.record(a, 3_002);
    expect(reporters.isFirst(3_002)).toBe(false);
    reporters.remove(a);
    expect(reporters.isFirst(3_002)).toBe(true);
  });

  it('lets only the first two nodes announce themselves', () => {
    const reporters = new Reporters(c);
    reporters.record(c, 0);
    reporters.record(a, 0);
    expect(reporters.mustAnnounce(0)).toBe(true);
    reporters.record(b, 500);
    expect(reporters.mustAnnounce(500)).toBe(false);
    expect(reporters.mustAnnounce(3_100)).toBe(true);
  });
});
