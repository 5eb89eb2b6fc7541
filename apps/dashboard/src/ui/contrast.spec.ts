import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Timeline } from '@das/contracts';
import { isDarkArea } from '../cluster/stack.js';
import { createAxis } from '../timeline/axis.js';
import { drawDowntime, drawAxis, drawFolds, drawMarks, drawNames } from '../timeline/draw-frame.js';
import { drawRate } from '../timeline/draw-work.js';
import { prepareTimeline } from '../timeline/merge-spans.js';
import { placeRows } from '../timeline/rows.js';
import type { Scene } from '../timeline/scene.js';

/** WCAG 2.1, 1.4.3. */
const contrastMin = 4.5;

const [light = '', dark = ''] = readFileSync(join(__dirname, 'theme.css'), 'utf8').split(":root[data-theme='dark']");
const readTokens = (text: string) =>
  new Map([...text.matchAll(/--([\w-]+): #(\w{6})/g)].map(([, name, hex]) => [name, hex]));
const themes = { light: readTokens(light), dark: readTokens(dark) };

/** Returns the relative luminance of a color (WCAG 2.1). */
function findLuminance(hex: string): number {
  const [red = 0, green = 0, blue = 0] = [0, 2, 4]
    .map((at) => parseInt(hex.slice(at, at + 2), 16) / 255)
    .map((part) => (part <= 0.03928 ? part / 12.92 : ((part + 0.055) / 1.055) ** 2.4));
  return 0.2126 * red + 0.7152 * green + 0.0722 * blue;
}

/** Returns the pairs `text background` whose contrast is too low, with their theme. */
function findUnreadable(pairs: Iterable<string>): string[] {
  return Object.entries(themes).flatMap(([theme, tokens]) =>
    [...pairs].flatMap((pair) => {
      const [low = 0, high = 0] = pair
        .split(' ')
        .map((name) => findLuminance(tokens.get(name) ?? ''))
        .sort((a, b) => a - b);
      const contrast = (high + 0.05) / (low + 0.05);
      return contrast >= contrastMin ? [] : [`${theme}: ${pair} ${contrast.toFixed(2)}`];
    }),
  );
}

const timeline = {
  now: 10_000,
  startedAt: 0,
  slots: ['node-1', 'node-2'].map((node) => [node, 0]),
  itemMs: 50,
  counts: {},
  away: [{ node: 'node-2', from: 0 }],
  marks: [
    { at: 100, kind: 'bad', text: 'node-2 lost' },
    { at: 400, kind: 'note', text: 'new leader' },
  ],
  spans: {
    lane: [0],
    start: [0],
    ms: [500],
    item: [0],
    items: [10],
    out: ['done'],
    kind: ['map'],
    attempt: [1],
    phases: [[0, 0, 0, 500]],
  },
} as unknown as Timeline;

/** Draws a timeline. Returns the color of each text and the color behind it, as names of tokens. */
function drawTexts(): Set<string> {
  const texts = new Set<string>();
  const areas: { colour: string; x: number; y: number; width: number; height: number }[] = [];
  const origin = { x: 0, y: 0 };
  const known = {
    fillStyle: '',
    measureText: (text: string) => ({ width: 7 * text.length }),
    translate: (x: number, y: number) => Object.assign(origin, { x, y }),
    restore: () => Object.assign(origin, { x: 0, y: 0 }),
    fillRect: (x: number, y: number, width: number, height: number) =>
      areas.push({ colour: known.fillStyle, x, y, width, height }),
    fillText: (_: string, left: number, bottom: number) => {
      const x = origin.x + left + 1;
      const y = origin.y + bottom - 4;
      const behind = areas.findLast(
        (area) => x > area.x && x < area.x + area.width && y > area.y && y < area.y + area.height,
      );
      texts.add(`${known.fillStyle} ${behind?.colour ?? 'surface'}`);
    },
  };
  const g = new Proxy(known, { get: (target, name) => Reflect.get(target, name) ?? (() => undefined) });
  const data = prepareTimeline(timeline);
  const rows = placeRows(timeline.slots, new Set(), 22);
  const scene = {
    g,
    data,
    rows,
    palette: new Proxy({}, { get: (_, name) => name }),
    axis: createAxis({ from: 0, to: 10_000 }, data.idle, 80, 900),
    top: 22,
    rateTop: rows.bottom + 10,
    rateBottom: rows.bottom + 42,
    width: 916,
    expectedEnd: undefined,
  } as unknown as Scene;
  for (const draw of [drawAxis, drawDowntime, drawRate, drawMarks, drawFolds, drawNames]) draw(scene);
  return texts;
}

describe('text that axe cannot check is readable in both themes', () => {
  it('on the canvas of the timeline', () => {
    const texts = drawTexts();
    expect([...texts].map((pair) => pair.split(' ')[0])).toEqual(
      expect.arrayContaining(['text', 'text-2', 'text-3', 'failed-text']),
    );
    expect(findUnreadable(texts)).toEqual([]);
  });

  it('on the areas of the jobs', () => {
    const areas = [0, 1, 2, 3, 4, undefined];
    const pairs = areas.map(
      (colour) =>
        `${isDarkArea(colour) ? 'on-dark-job' : 'on-light-job'} ${colour === undefined ? 'other' : `job-${colour}`}`,
    );
    expect(findUnreadable(pairs)).toEqual([]);
  });
});
