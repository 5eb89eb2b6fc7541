import { formatDuration } from '@das/kernel';
import { formatAge } from '../format.js';
import { findTicks, toX } from './axis.js';
import { groupByNode } from './rows.js';
import { type Scene, fitText, space } from './scene.js';

/** Minimum distance between two labels of the axis (px). */
const tickPx = 84;

/** Draws the time axis, and an empty bar for each row. The bars end at the present time. */
export function drawAxis(scene: Scene): void {
  const { g, axis, rows, data, palette, top, width, rateBottom } = scene;
  g.font = `12px ${palette.sans}`;
  g.textAlign = 'left';
  g.lineWidth = 1;
  g.strokeStyle = palette.sunken;
  g.fillStyle = palette['text-3'];
  let free = -Infinity;
  for (const { time, text } of findTicks(axis, tickPx)) {
    const x = Math.round(toX(axis, time)) + 0.5;
    drawLine(g, x, top, rateBottom + 3);
    const size = g.measureText(text).width;
    const left = Math.max(axis.left - 4, Math.min(x - size / 2, width - size - 8));
    if (left < free) continue;
    g.fillText(text, left, rateBottom + 18);
    free = left + size + 12;
  }
  const right = Math.min(axis.right, toX(axis, data.now));
  g.fillStyle = palette.sunken;
  for (const row of rows.rows)
    if (right > axis.left) g.fillRect(axis.left, row.top, right - axis.left, Math.max(2, row.height - 1));
}

/** For each period in which a node was unavailable, draws a frame around its slots. */
export function drawDowntime(scene: Scene): void {
  const { g, axis, data, palette } = scene;
  const { away, startedAt } = data.timeline;
  const nodes = new Map(groupByNode(scene.rows).map((rows) => [rows.node, rows]));
  for (const { node, from, to } of away) {
    const rows = nodes.get(node);
    const start = Math.max(0, from - startedAt);
    const end = Math.min(data.now, to === undefined ? data.now : to - startedAt);
    const left = Math.max(axis.left, toX(axis, start));
    const right = Math.min(axis.right, toX(axis, end));
    if (rows === undefined || right - left < 1) continue;
    const height = rows.bottom - rows.top;
    g.fillStyle = palette.surface;
    g.fillRect(left, rows.top, right - left, height);
    g.strokeStyle = palette['line-2'];
    g.setLineDash([3, 3]);
    g.strokeRect(left + 0.5, rows.top + 0.5, right - left - 1, height - 1);
    g.setLineDash([]);
    if (height < 12) continue;
    g.font = `12px ${palette.sans}`;
    g.fillStyle = palette['text-2'];
    g.textAlign = 'center';
    const texts = [`unavailable for ${formatDuration(end - start)}`, formatDuration(end - start)];
    const text = texts.find((one) => g.measureText(one).width < right - left - 12) ?? '';
    g.fillText(text, (left + right) / 2, rows.top + height / 2 + 4);
  }
}

/** Draws a line for each event. Adds a label if there is enough space. Labels of problems are placed first. */
export function drawMarks(scene: Scene): void {
  const { g, axis, data, palette, top, rateBottom, expectedEnd } = scene;
  const { marks, startedAt } = data.timeline;
  const used: (readonly [number, number])[] = [];
  const label = (text: string, x: number, colour: string): void => {
    const size = g.measureText(text).width;
    const left = Math.max(axis.left, Math.min(x - 2, axis.right - size));
    if (used.some(([from, to]) => left < to + 12 && left + size + 12 > from)) return;
    used.push([left, left + size]);
    g.fillStyle = colour;
    g.fillText(text, left, top - 11);
  };
  g.font = `500 12px ${palette.sans}`;
  g.textAlign = 'left';
  const visible = marks
    .map((mark) => ({ ...mark, x: Math.round(toX(axis, mark.at - startedAt)) + 0.5 }))
    .filter(({ x }) => x >= axis.left && x <= axis.right);
  for (const { x, kind, text } of visible.sort((a, b) => Number(b.kind === 'bad') - Number(a.kind === 'bad'))) {
    g.strokeStyle = kind === 'bad' ? palette.failed : palette['text-3'];
    drawLine(g, x, top - 6, rateBottom);
    label(fitText(g, text, 180), x, kind === 'bad' ? palette['failed-text'] : palette['text-2']);
  }
  const end = expectedEnd === undefined ? Infinity : toX(axis, expectedEnd);
  if (end > axis.right) return;
  g.strokeStyle = palette['line-2'];
  g.setLineDash([3, 3]);
  drawLine(g, Math.round(end) - 0.5, top - 6, rateBottom);
  g.setLineDash([]);
  g.font = `12px ${palette.sans}`;
  label('expected end', end, palette['text-2']);
}

/** Draws the folded periods, in which no part ran. */
export function drawFolds({ g, axis, palette, top, rateBottom }: Scene): void {
  for (const { from, to, left, right } of axis.folds) {
    g.fillStyle = palette.surface;
    g.fillRect(left, top - 2, right - left, rateBottom - top + 3);
    g.strokeStyle = palette['line-2'];
    g.setLineDash([2, 3]);
    drawLine(g, Math.round(left) + 0.5, top, rateBottom);
    drawLine(g, Math.round(right) - 0.5, top, rateBottom);
    g.setLineDash([]);
    const text = `no work for ${formatAge(to - from)}`;
    g.font = `12px ${palette.sans}`;
    g.fillStyle = palette['text-2'];
    g.textAlign = 'center';
    g.save();
    g.translate((left + right) / 2 + 4, (top + rateBottom) / 2);
    g.rotate(-Math.PI / 2);
    g.fillText(fitText(g, text, rateBottom - top), 0, 0);
    g.restore();
  }
}

/** Draws the name of each node, if there is enough space. */
export function drawNames({ g, axis, rows, palette }: Scene): void {
  g.font = `500 12.5px ${palette.sans}`;
  g.fillStyle = palette.text;
  g.textAlign = 'left';
  let free = -Infinity;
  for (const { node, top, bottom } of groupByNode(rows)) {
    const middle = (top + bottom) / 2;
    if (middle - 7 < free) continue;
    g.fillText(fitText(g, node, axis.left - space.left - 8), space.left, middle + 4);
    free = middle + 7;
  }
}

function drawLine(g: CanvasRenderingContext2D, x: number, from: number, to: number): void {
  g.beginPath();
  g.moveTo(x, from);
  g.lineTo(x, to);
  g.stroke();
}
