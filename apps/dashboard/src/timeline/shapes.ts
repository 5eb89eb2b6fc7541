import type { AttemptOutcome } from '@das/contracts';
import type { Palette } from './scene.js';

/** The rectangle of an attempt (px). */
export interface Box {
  readonly x: number;
  readonly y: number;
  readonly width: number;
  readonly height: number;
}

type Context = CanvasRenderingContext2D;
type Draw = (g: Context, palette: Palette, box: Box, tone: number) => void;

/** The shapes of attempts for each outcome except `done`, so that the outcomes can be distinguished without colors. */
export const shapes: Readonly<Record<Exclude<AttemptOutcome, 'done'>, Draw>> = {
  step: (g, { step }, box) => fill(g, step, box),
  again: (g, palette, box, tone) => {
    fill(g, palette[`done-${(tone & 3) as 0 | 1 | 2 | 3}`], box);
    const { x, y, width, height } = box;
    const side = Math.max(4, Math.min(width, height));
    g.fillStyle = palette.again;
    g.beginPath();
    g.moveTo(x + width - side, y);
    g.lineTo(x + width, y);
    g.lineTo(x + width, y + height);
    g.fill();
  },
  failed: (g, { surface, failed }, { x, y, width, height }) => {
    fill(g, surface, { x: x - 1, y: y - 1, width: width + 2, height: height + 2 });
    fill(g, failed, { x, y: y - 1, width, height: height + 2 });
  },
  lost: (g, { lost, surface }, box) => {
    fill(g, surface, box);
    g.strokeStyle = lost;
    g.lineWidth = 1;
    hatch(g, box);
    g.strokeRect(box.x + 0.5, box.y + 0.5, Math.max(0, box.width - 1), box.height - 1);
  },
  spare: (g, { surface, spare }, { x, y, width, height }) => {
    fill(g, surface, { x, y, width, height });
    fill(g, spare, { x, y: y + height * 0.36, width, height: Math.max(1.5, height * 0.28) });
    fill(g, spare, { x, y, width: 1.5, height });
  },
  // The box of a running attempt has no right edge, because the attempt has not ended.
  running: (g, { run }, { x, y, width, height }) => {
    const edge = Math.max(1, height * 0.14);
    g.globalAlpha = 0.2;
    fill(g, run, { x, y, width, height });
    g.globalAlpha = 1;
    fill(g, run, { x, y, width, height: edge });
    fill(g, run, { x, y: y + height - edge, width, height: edge });
    fill(g, run, { x, y, width: 1.5, height });
  },
};

function fill(g: Context, colour: string, { x, y, width, height }: Box): void {
  g.fillStyle = colour;
  g.fillRect(x, y, width, height);
}

/** Draws diagonal lines within a box. */
function hatch(g: Context, { x, y, width, height }: Box): void {
  g.beginPath();
  for (let at = x - height; at < x + width; at += 4) {
    const left = Math.max(x, at);
    const right = Math.min(x + width, at + height);
    if (right <= left) continue;
    g.moveTo(left, y + height - (left - at));
    g.lineTo(right, y + height - (right - at));
  }
  g.stroke();
}
