import { FakeClock } from '@das/testing';
import type { LogEvent } from '../core/progress.js';
import { choosePresenter } from '../presenter.js';
import { StderrGroups, stderrLimits } from './stderr-groups.js';

describe('the standard error of a running job', () => {
  function start() {
    const clock = new FakeClock();
    const shown: string[] = [];
    const err = (text: string): void => void shown.push(...text.split('\n'));
    const view = choosePresenter({}, { out: async () => undefined, err, terminal: false }).openProgress({ clock });
    const groups = new StderrGroups(clock, (event) => view.showEvent(event));
    const source = { event: 'log', job: 'j-1', at: 1, node: 'n', part: 'map:0-9', stream: 'stderr' };
    const add = (lines: string[], attempt = 1): void => groups.add({ ...source, attempt, lines } as LogEvent);
    const read = (): string[] => (clock.advance(stderrLimits.holdMs), shown.splice(0));
    return { groups, add, read };
  }

  it('appears before the end, with the lines of each item together', () => {
    const { add, read } = start();
    for (const line of ['item 1 (a.c): x', 'item 10: y', 'item 1 (a.c): z']) add([line]);
    expect(read()).toEqual(['item 1 (a.c): x', 'item 1 (a.c): z', 'item 10: y']);
  });

  it('omits what a retry repeats, but not what an item repeats itself', () => {
    const { add, read } = start();
    expect([1, 1, 2].map((attempt) => (add(['item 1: x'], attempt), read().length))).toEqual([1, 1, 0]);
  });

  it.each([
    ['\u001b[31mred\u001b[2J', 'red'],
    ['10%\r90%\r', '90%'],
    ['a\b\u202e', String.raw`a\u0008\u202e`],
    ['a\njob j-1 succeeded', 'a job j-1 succeeded'],
    ['x'.repeat(501), `${'x'.repeat(500)}…`],
  ])('cannot control or fill the terminal: case %#', (line, text) => {
    const { add, read } = start();
    add([line]);
    expect(read()).toEqual([`[n items 1-9] ${text}`]);
  });

  it('is limited for an item, which leaves room for the others', () => {
    const { add, read } = start();
    add([...Array<string>(5_000).fill('item 1: x'), 'item 2: y']);
    expect(read().slice(stderrLimits.linesPerItemMax)).toEqual([
      expect.stringMatching(/item 1 .*das logs j-1/),
      'item 2: y',
    ]);
  });

  it('is limited for the job, and is then no longer requested', () => {
    const { groups, add, read } = start();
    add(Array.from({ length: 5_000 }, (_, n) => `item ${n}: x`));
    expect(read().slice(stderrLimits.linesMax)).toEqual([expect.stringMatching(/the job .*das logs j-1/)]);
    expect(groups.full.aborted).toBe(true);
  });
});
