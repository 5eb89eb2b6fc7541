import type { Timeline } from '@das/contracts';
import { type Attempts, toTone } from './attempts.js';
import { type Axis, toTime, toX } from './axis.js';
import type { Shares } from './pixels.js';
import type { Row, Rows } from './rows.js';

/**
 * Adds `value` to all columns between two positions. A column that is only half covered gets half of the value. So the sum of the columns
 * is correct, even if thousands of attempts share one column.
 */
export function addRange(columns: Float32Array, from: number, to: number, value: number): void {
  const start = Math.max(0, from);
  const end = Math.min(columns.length, to);
  for (let x = Math.floor(start); x < end; x += 1)
    columns[x] = (columns[x] ?? 0) + value * (Math.min(end, x + 1) - Math.max(start, x));
}

/** Returns the position of a time in `count` columns that cover the axis. */
const toColumn = (axis: Axis, time: number, count: number): number =>
  ((toX(axis, time) - axis.left) * count) / (axis.right - axis.left);

/**
 * Returns the items per second in each of `count` columns. The items of an attempt are distributed evenly over its duration, because the
 * times at which single items were completed are unknown.
 */
export function measureRate(axis: Axis, attempts: Attempts, count: number): Float32Array {
  const columns = new Float32Array(count);
  for (let i = 0; i < attempts.count; i += 1) {
    const rate = attempts.rate[i] ?? 0;
    if (rate > 0)
      addRange(
        columns,
        toColumn(axis, attempts.start[i] ?? 0, count),
        toColumn(axis, attempts.end[i] ?? 0, count),
        rate,
      );
  }
  return columns;
}

/** For a large job, the timeline contains these totals per period instead of the completed attempts. */
export type Bins = NonNullable<Timeline['bins']>;

/**
 * Replaces the first columns of `rates` with rates from the bins. The bins do not contain attempts that ended after the bins were created.
 * So the later columns keep the rates that were calculated from the list of attempts.
 */
export function replaceByBins(
  rates: Float32Array,
  axis: Axis,
  bins: Bins,
  startedAt: number,
  itemMs: number,
  widths?: readonly number[],
): void {
  const binned = (bins.busy[0] ?? []).map((_, bin) =>
    bins.busy.reduce((sum, busy, lane) => {
      const pace = bins.pace[lane]?.[bin] ?? 0;
      return pace === 0 || itemMs === 0
        ? sum
        : sum + (1_000 * (busy[bin] ?? 0) * (widths?.[lane] ?? 1)) / (pace * itemMs);
    }, 0),
  );
  rates.forEach((rate, x) => (rates[x] = binned[findBin(axis, bins, startedAt, (x + 0.5) / rates.length)] ?? rate));
}

/** Returns the position of the bin that belongs to a point of the axis. `share` is 0 at the start of the axis, and 1 at its end. */
function findBin(axis: Axis, bins: Bins, startedAt: number, share: number): number {
  const time = toTime(axis, axis.left + share * (axis.right - axis.left));
  return Math.floor((startedAt + time - bins.from) / bins.stepMs);
}

/** Calculates from the attempts how busy the slots of each row were in each column. */
export function shareAttempts(
  axis: Axis,
  { rows, rowOfLane }: Rows,
  attempts: Attempts,
  isShown: (out: number) => boolean,
  count: number,
): Shares[] {
  const busy = rows.map(() => new Float32Array(count));
  const tones = rows.map(() => new Float32Array(count));
  for (let i = 0; i < attempts.count; i += 1) {
    const row = rowOfLane[attempts.lane[i] ?? 0] ?? 0;
    const columns = busy[row];
    const weighted = tones[row];
    const slots = rows[row]?.lanes.length;
    if (columns === undefined || weighted === undefined || slots === undefined || !isShown(attempts.out[i] ?? 0))
      continue;
    const from = toColumn(axis, attempts.start[i] ?? 0, count);
    const to = toColumn(axis, attempts.end[i] ?? 0, count);
    addRange(columns, from, to, 1 / slots);
    addRange(weighted, from, to, (attempts.tone[i] ?? 0) / slots);
  }
  return busy.map((columns, row) => ({
    busy: columns,
    tone: Uint8Array.from(tones[row] ?? [], (sum, x) => Math.round(sum / (columns[x] || 1))),
  }));
}

/** Calculates from the bins how busy the slots of a row were in each column. */
export function shareBins(axis: Axis, row: Row, bins: Bins, startedAt: number, count: number): Shares {
  const busy = new Float32Array(count);
  const tone = new Uint8Array(count);
  for (let x = 0; x < count; x += 1) {
    const bin = findBin(axis, bins, startedAt, (x + 0.5) / count);
    let percent = 0;
    let weighted = 0;
    for (const lane of row.lanes) {
      const share = bins.busy[lane]?.[bin] ?? 0;
      percent += share;
      weighted += share * (bins.pace[lane]?.[bin] || 100);
    }
    busy[x] = percent / 100 / row.lanes.length;
    tone[x] = percent === 0 ? 1 : toTone(weighted / percent / 100);
  }
  return { busy, tone };
}
