import type { JobEvent } from '@das/contracts';
import { FakeClock } from '@das/testing';
import { createContext, withPrefix } from './context.js';
import { listShares } from './core/status/share-lines.js';
import type { ProcessIo } from './process-io.js';
import { createNodeStatistics } from './testing/node-statistics.js';
import { progress } from './testing/stub-cluster.js';

function open(options: { json?: boolean; quiet?: boolean }, terminal = false) {
  const shown = { out: [] as unknown[], err: [] as string[], bars: [] as unknown[] };
  const io: Partial<ProcessIo> = {
    terminal,
    out: async (text) => void shown.out.push(text),
    err: (line) => void shown.err.push(line),
    showStatus: (text) => void shown.bars.push(text),
  };
  return { context: createContext(io as ProcessIo, options), shown };
}

it.each([
  [{}, ['one\n'], ['two', 'note: three', 'warning: four', 'error: five']],
  [
    { json: true },
    ['1\n'],
    ['2', '{"event":"note","message":"three"}', 'warning: four', '{"error":{"detail":"five"}}'],
  ],
])('prints only results on standard output (%j)', async (options, out, err) => {
  const { context, shown } = open(options);
  await context.print(1, 'one');
  context.report(2, 'two');
  context.note('three');
  context.warn('four');
  context.reportError(new Error('five'));
  expect(shown).toEqual({ out, err, bars: [] });
});

it.each([
  [{}, false, undefined, 1, 0],
  [{}, false, 'command', 0, 0],
  [{}, true, 'command', 0, 1],
  [{}, true, 'pipe', 0, 0],
  [{ quiet: true }, true, undefined, 0, 1],
  [{ quiet: true }, false, undefined, 0, 0],
  [{ json: true }, true, 'pipe', 1, 0],
] as const)(
  'shows progress (%j, terminal %p, output %p) as %i lines and %i bars',
  (options, terminal, output, lines, bars) => {
    const { context, shown } = open(options, terminal);
    context.openProgress({ clock: new FakeClock(), output }).showEvent(progress as JobEvent);
    expect({ errLength: shown.err.length, bars: shown.bars.length }).toEqual({ errLength: lines, bars });
  },
);

it('draws each bar from one event', () => {
  const { context, shown } = open({}, true);
  const view = context.openProgress({
    clock: new FakeClock(),
    formatShares: (nodeStatistics) => listShares({ nodeStatistics }, true),
  });
  for (const m2 of [1, 2])
    view.showEvent({ ...(progress as JobEvent), committed: m2, shares: createNodeStatistics({ m2 }) } as JobEvent);
  expect(shown.bars).toEqual([1, 2].map((n) => expect.stringContaining(`${n}/3 items (m2 ${n})`)));
});

it('adds a prefix to warnings, steps and errors, but not to notes', () => {
  const { context, shown } = open({});
  const prefixed = withPrefix(context, () => 'n1: ');
  prefixed.warn('a');
  prefixed.say('b');
  prefixed.reportError(new Error('c'));
  prefixed.note('d');
  expect(shown.err).toEqual(['n1: warning: a', 'n1: b', 'n1: error: c', 'note: d']);
});
