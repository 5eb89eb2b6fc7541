import { toCode, outcomes } from './attempts.js';
import { toX } from './axis.js';
import { measureRate, replaceByBins, shareAttempts, shareBins } from './columns.js';
import { type Pixels, paintAttempts, paintShares } from './pixels.js';
import { type Scene, space } from './scene.js';
import { shapes } from './shapes.js';

/** Draws the completed attempts. They are first painted as pixels into `picture`, which is then copied to the canvas. */
export function drawWork(scene: Scene, picture: HTMLCanvasElement): void {
  const { g, axis, rows, top, ratio } = scene;
  picture.width = Math.max(1, Math.round((axis.right - axis.left) * ratio));
  picture.height = Math.max(1, Math.ceil((rows.bottom - top) * ratio));
  const image = new ImageData(picture.width, picture.height);
  paintWork(scene, { width: image.width, height: image.height, data: new Uint32Array(image.data.buffer) });
  picture.getContext('2d')?.putImageData(image, 0, 0);
  g.imageSmoothingEnabled = false;
  g.drawImage(picture, axis.left, top, axis.right - axis.left, picture.height / ratio);
}

function paintWork(scene: Scene, pixels: Pixels): void {
  const { axis, rows, data, hidden, palette } = scene;
  const { timeline, attempts } = data;
  const { bins } = timeline;
  const isShown = (out: number): boolean => !hidden.has(outcomes[out] ?? 'done');
  if (bins !== undefined && !hidden.has('done'))
    for (const row of rows.rows)
      paintShares(pixels, scene, row, shareBins(axis, row, bins, timeline.startedAt, pixels.width), palette.tones);
  if (bins === undefined && rows.rows.some(({ slot }) => slot === undefined))
    shareAttempts(axis, rows, attempts, isShown, pixels.width).forEach((shares, i) => {
      const row = rows.rows[i];
      if (row !== undefined && row.slot === undefined) paintShares(pixels, scene, row, shares, palette.tones);
    });
  if (!hidden.has('done')) paintAttempts(pixels, scene, attempts, palette.tones);
}

const failed = toCode('failed');
/** Minimum width of an attempt whose outcome is not `done` (px). */
const exceptionPx = { failed: 3, other: 2.5 };

/**
 * Draws the attempts whose outcome is not `done`. Failed attempts are drawn last, so that nothing covers them. In a row that shows a
 * complete node, only failed attempts are drawn.
 */
export function drawExceptions(scene: Scene): void {
  const { g, axis, rows, data, hidden, palette } = scene;
  const { attempts } = data;
  g.save();
  g.beginPath();
  g.rect(axis.left, 0, axis.right - axis.left, rows.bottom + 1);
  g.clip();
  outcomes.forEach((outcome, code) => {
    if (outcome === 'done' || hidden.has(outcome)) return;
    const drawn = new Map<number, number>();
    for (let i = 0; i < attempts.count; i += 1) {
      if (attempts.out[i] !== code) continue;
      const number = rows.rowOfLane[attempts.lane[i] ?? 0] ?? 0;
      const row = rows.rows[number];
      if (row === undefined || (row.slot === undefined && code !== failed)) continue;
      const from = toX(axis, attempts.start[i] ?? 0);
      const to = Math.min(axis.right + 4, toX(axis, attempts.end[i] ?? 0));
      // Attempts that end in the same pixel look like one, so only the first is drawn. Otherwise thousands of failures would be drawn on
      // top of each other.
      if (to < axis.left || from > axis.right || (drawn.get(number) ?? -1) >= Math.round(to)) continue;
      drawn.set(number, Math.round(to));
      // A short attempt gets a minimum width, so that it stays visible.
      const width = Math.max(code === failed ? exceptionPx.failed : exceptionPx.other, to - from - 1);
      const x = Math.max(axis.left - 4, from);
      shapes[outcome](
        g,
        palette,
        { x, y: row.top, width: width - (x - from), height: Math.max(2, row.height - 1) },
        attempts.tone[i] ?? 1,
      );
    }
  });
  g.restore();
}

/** Draws the items per second below the rows, on the same axis. */
export function drawRate(scene: Scene): void {
  const { g, axis, data, palette, rateTop, rateBottom } = scene;
  const { timeline, attempts, now } = data;
  const count = Math.max(1, Math.round(axis.right - axis.left));
  const { bins, startedAt, itemMs } = timeline;
  const rates = measureRate(axis, attempts, count);
  if (bins !== undefined) replaceByBins(rates, axis, bins, startedAt, itemMs, timeline.widths);
  const most = rates.reduce((max, rate) => Math.max(max, rate), 0);
  const right = Math.min(axis.right, toX(axis, now));
  g.font = `12px ${palette.sans}`;
  g.fillStyle = palette['text-2'];
  g.textAlign = 'left';
  g.fillText('items/s', space.left, rateBottom);
  if (most === 0 || right <= axis.left) return;
  g.fillStyle = palette['text-3'];
  // While the job runs, its progress shows the speed. A second number, measured in another way, would seem to contradict it.
  if (timeline.endedAt !== undefined)
    g.fillText(`peak ${rateFormat.format(most)}`, space.left, rateBottom - 16, axis.left - space.left);
  g.beginPath();
  g.moveTo(axis.left, rateBottom);
  rates.forEach((rate, x) => {
    if (axis.left + x <= right) g.lineTo(axis.left + x + 0.5, rateBottom - (rate / most) * (rateBottom - rateTop));
  });
  g.lineTo(right, rateBottom);
  g.closePath();
  g.fillStyle = palette['done-0'];
  g.fill();
}

const rateFormat = new Intl.NumberFormat('en', { notation: 'compact' });
