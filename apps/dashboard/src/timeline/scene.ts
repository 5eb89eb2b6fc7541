import type { AttemptOutcome, Timeline } from '@das/contracts';
import type { Attempts } from './attempts.js';
import type { Period } from './axis.js';
import { toPixel, type Frame } from './pixels.js';

const names = [
  'text',
  'text-2',
  'text-3',
  'surface',
  'sunken',
  'line-2',
  'done-0',
  'done-1',
  'done-2',
  'done-3',
] as const;
const moreNames = ['run', 'again', 'failed', 'failed-text', 'step', 'lost', 'spare', 'sans', 'on-dark-job'] as const;
type Token = (typeof names)[number] | (typeof moreNames)[number];

/** The colors of the current theme. A canvas cannot use the custom properties of the style sheet. */
export interface Palette extends Readonly<Record<Token, string>> {
  /** Colors for completed attempts, from fast to slow. Each color is a pixel value for the canvas. */
  readonly tones: readonly number[];
}

export function readPalette(): Palette {
  const style = getComputedStyle(document.documentElement);
  const tokens = [...names, ...moreNames].map((name) => [name, style.getPropertyValue(`--${name}`).trim()]);
  const colours = Object.fromEntries(tokens) as Record<Token, string>;
  return { ...colours, tones: ([0, 1, 2, 3] as const).map((tone) => toPixel(colours[`done-${tone}`])) };
}

/** The data of a timeline, prepared for drawing. It changes when attempts begin or end. */
export interface TimelineData {
  readonly timeline: Timeline;
  readonly attempts: Attempts;
  /** Periods in which no attempt ran, ordered by their start. */
  readonly idle: readonly Period[];
  /** End of the job, or for a running job, the time of the latest data (ms since the submission). */
  readonly now: number;
}

/** The data that is necessary to draw the canvas once. */
export interface Scene extends Frame {
  readonly g: CanvasRenderingContext2D;
  readonly palette: Palette;
  readonly data: TimelineData;
  readonly hidden: ReadonlySet<AttemptOutcome>;
  /** Expected end of a running job (ms since the submission). */
  readonly expectedEnd: number | undefined;
  readonly width: number;
  /** Upper edge of the chart of items per second (px). */
  readonly rateTop: number;
  /** Lower edge of the chart of items per second (px). */
  readonly rateBottom: number;
}

/**
 * Space around the rows (px). Above the rows are the labels of events (`marks`), or a small margin (`top`) if there are no events. Below
 * the rows are the chart of items per second (`rate`) and the time axis (`axis`).
 */
export const space = { left: 16, right: 16, top: 6, marks: 22, gap: 10, rate: 32, axis: 26 } as const;

/** Returns the text. If it is wider than `width` px, shortens it and adds an ellipsis. */
export function fitText(g: CanvasRenderingContext2D, text: string, width: number): string {
  if (g.measureText(text).width <= width) return text;
  let length = text.length - 1;
  while (length > 0 && g.measureText(`${text.slice(0, length)}…`).width > width) length -= 1;
  return length === 0 ? '' : `${text.slice(0, length)}…`;
}
