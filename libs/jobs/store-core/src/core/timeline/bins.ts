import type { SlotUse } from '@das/contracts';
import { countSlots } from './lanes.js';
import { type SlotAttempt, type UsedSlot, placeAttempts } from './slot-attempts.js';
import { addItems, createEmptyUse } from './slot-use.js';
import {
  type JobTimes,
  type StoredTimeline,
  countOutcomes,
  listDowntimePeriods,
  listSlots,
  toSlotKey,
  toSpans,
} from './timeline.js';

/**
 * Sums over the committed attempts of one slot that ended in the same bin. Bins are the periods of equal length into which a long timeline
 * is divided. Durations are in ms.
 */
export interface Cell {
  readonly node: SlotAttempt['node'];
  readonly slot: number;
  /** See {@link findBin}. */
  readonly bin: number;
  /** Time for which the attempts used the slot. */
  readonly ms: number;
  /** How much of `ms` lies before the end of the requested period. */
  readonly shownMs: number;
  readonly code: number;
  readonly start: number;
  readonly fetch: number;
  /** Number of items processed by `map` attempts. */
  readonly items: number;
  /** Time for which the user code of the `map` attempts ran. */
  readonly itemsCode: number;
  /** Number of attempts in the sums. `again`, `failed` and `step` count only the attempts with the outcome of that name. */
  readonly attempts: number;
  readonly again: number;
  readonly failed: number;
  readonly step: number;
}

/**
 * The bins of a timeline. The requested period starts at `from` and has `count` bins of `stepMs`. The bin with the number `count` contains
 * the attempts that were still running at the end of the period.
 * The time before and after the period has larger bins of `outerStepMs`, because the timeline shows no details there.
 */
export interface BinRange {
  readonly from: number;
  readonly stepMs: number;
  readonly count: number;
  readonly outerStepMs: number;
}

/**
 * Maximum number of bins for one slot. A bin is then about two pixels wide. If the user zooms in, the page requests a shorter period, which
 * has shorter bins.
 */
const binsMax = 600;
/**
 * Maximum number of bins of all slots together. `timelineLimits.cellsMax` is twice as high, because a timeline has two values for each bin.
 */
const cellsMax = 100_000;
/** Number of larger bins for the complete duration of a job. Only the time before and after the requested period uses larger bins. */
const outerBins = 200;

/**
 * Divides the period from `from` to `to` into bins. If the job used many slots, the bins are longer, so that their total number does not
 * exceed `cellsMax`. Times are whole milliseconds.
 */
export function divideTime(times: JobTimes, from: number, to: number, slots: number): BinRange {
  const wanted = Math.max(1, Math.min(binsMax, Math.floor(cellsMax / Math.max(1, slots))));
  const stepMs = Math.max(1, Math.ceil((to - from + 1) / wanted));
  const wallMs = (times.endedAt ?? times.now) - times.startedAt;
  const outerStepMs = Math.max(1, Math.ceil(wallMs / Math.min(outerBins, wanted)));
  return { from, stepMs, count: Math.ceil((to - from + 1) / stepMs), outerStepMs };
}

/**
 * Returns the number of the bin to which an attempt belongs. Numbers below 0 and above `count` belong to the larger bins outside the
 * requested period.
 */
export function findBin(range: BinRange, attempt: Pick<SlotAttempt, 'from' | 'to'>): number {
  const { from, stepMs, count, outerStepMs } = range;
  const end = findBinStart(range, count);
  if (attempt.to < from) return -1 - Math.floor((from - 1 - attempt.to) / outerStepMs);
  if (attempt.to < end) return Math.floor((attempt.to - from) / stepMs);
  return attempt.from < end ? count : count + 1 + Math.floor((attempt.to - end) / outerStepMs);
}

/** Returns the start of a bin. The bin `count` starts at the end of the period. */
export function findBinStart({ from, stepMs, count, outerStepMs }: BinRange, bin: number): number {
  if (bin < 0) return from + bin * outerStepMs;
  return from + Math.min(bin, count) * stepMs + Math.max(0, bin - count - 1) * outerStepMs;
}

/** Returns the cells of attempts that ran in the period. */
export const findInside = <T extends Cell>(cells: readonly T[], { count }: BinRange): T[] =>
  cells.filter(({ bin }) => bin >= 0 && bin <= count);

/**
 * Creates the timeline of a job that has too many attempts to list all of them.
 * `cells`: the sums over most attempts. `repeated`: the attempts that are not in these sums.
 * `shown`: the attempts that the timeline lists one by one, although they are also in `cells`.
 * `max`: the maximum number of attempts that the timeline lists.
 * `isComplete`: `shown` contains all attempts of the period that are in `cells`. The timeline then has no bins.
 * `wide`: all slots that the cells cover. With it, each node has one lane, and a cell may cover several slots of its node.
 */
export function createBinnedTimeline(
  times: JobTimes,
  range: BinRange,
  allCells: readonly Cell[],
  repeated: readonly SlotAttempt[],
  shown: readonly SlotAttempt[],
  { max, isComplete = false, wide }: BinOptions,
): StoredTimeline {
  const placed = placeAttempts(repeated, wide ?? allCells);
  const widths = wide && countSlots([...wide, ...placed]);
  const toLanes = <T extends UsedSlot>(all: readonly T[]) => (wide ? all.map((one) => ({ ...one, slot: 0 })) : all);
  const cells = toLanes(allCells);
  const others = toLanes(placed);
  const until = findBinStart(range, range.count);
  const near = others.filter(
    ({ from, to, out }) => to >= range.from && from <= until && (isComplete || out !== 'done'),
  );
  const newest = [...toLanes(shown), ...near].sort((a, b) => b.to - a.to).slice(0, max);
  const slots = listSlots([...cells, ...others]);
  const lanes = new Map(slots.map(([node, slot], lane) => [toSlotKey({ node, slot }), lane]));
  const rows = slots.map(() => Array.from({ length: range.count + 1 }, () => ({ ms: 0, itemsCode: 0, items: 0 })));
  for (const cell of cells) {
    const bin = rows[lanes.get(toSlotKey(cell)) ?? 0]?.[cell.bin];
    if (bin === undefined) continue;
    bin.ms += cell.shownMs / (widths?.get(cell.node) ?? 1);
    bin.itemsCode += cell.itemsCode;
    bin.items += cell.items;
  }
  const itemMs = findMedianPace(cells);
  const filled = rows.map((row) => fillBins(row, range.stepMs, itemMs));
  const counts = countOutcomes(others);
  for (const { attempts, again, failed, step } of cells) {
    counts.done += attempts - again - failed - step;
    counts.again += again;
    counts.failed += failed;
    counts.step += step;
  }
  return {
    ...times,
    slots,
    ...(widths && { widths: slots.map(([node]) => widths.get(node) ?? 1) }),
    away: listDowntimePeriods(others, createBinSearch(cells, range)),
    spans: toSpans(newest, slots, times.startedAt),
    itemMs,
    counts,
    ...(!isComplete && {
      bins: {
        from: range.from,
        stepMs: range.stepMs,
        ...(wide && { count: range.count }),
        busy: filled.map((row) => row.map(({ busy }) => busy)),
        pace: filled.map((row) => row.map(({ pace }) => pace)),
      },
    }),
    use: measureCells(slots, cells, others, (times.endedAt ?? times.now) - times.startedAt, widths),
  };
}

interface BinOptions {
  readonly max: number;
  readonly isComplete?: boolean;
  readonly wide?: readonly UsedSlot[] | undefined;
}

/**
 * Returns the median of the time per item (ms). Each cell is weighted by its number of attempts, so the size of the bins does not matter.
 */
function findMedianPace(cells: readonly Cell[]): number {
  const paces = cells
    .filter(({ items }) => items > 0)
    .map(({ itemsCode, items, attempts }) => ({ ms: itemsCode / items, attempts }));
  let left = paces.reduce((sum, { attempts }) => sum + attempts, 0) / 2;
  return paces.sort((a, b) => a.ms - b.ms).find(({ attempts }) => (left -= attempts) <= 0)?.ms ?? 0;
}

/**
 * Returns two percentages for each bin of a slot. `busy`: the share of the bin in which the slot was busy. `pace`: the time per item,
 * compared with `itemMs`.
 * In `row`, the complete duration of an attempt belongs to the bin in which the attempt ended. If the attempt lasted longer than this bin,
 * the rest of its duration is moved to the previous bins, with the same pace.
 * The last element of `row` contains the attempts that ended after the period.
 */
function fillBins(row: readonly { ms: number; itemsCode: number; items: number }[], stepMs: number, itemMs: number) {
  let left = 0;
  let pace = 0;
  const filled = row.slice(1).map(() => ({ busy: 0, pace: 0 }));
  for (let i = row.length - 1; i >= 0; i -= 1) {
    const { ms = 0, itemsCode = 0, items = 0 } = row[i] ?? {};
    left += ms;
    if (items > 0) pace = itemMs > 0 ? Math.round((100 * itemsCode) / items / itemMs) : 100;
    if (i === filled.length) continue;
    const taken = Math.min(left, stepMs);
    filled[i] = { busy: Math.round((100 * taken) / stepMs), pace: taken > 0 ? pace : 0 };
    left -= taken;
  }
  return filled;
}

/**
 * Returns a function that receives a node and a time. It finds the next bin in which the node completed an attempt, and returns the start
 * of this bin.
 */
function createBinSearch(cells: readonly Cell[], range: BinRange) {
  const bins = new Map<Cell['node'], Set<number>>();
  for (const { node, bin } of cells) bins.set(node, (bins.get(node) ?? new Set()).add(bin));
  const starts = new Map(
    [...bins].map(([node, own]) => [node, [...own].sort((a, b) => a - b).map((bin) => findBinStart(range, bin))]),
  );
  return (node: Cell['node'], after: number): number | undefined => starts.get(node)?.find((at) => at > after);
}

/**
 * Adds up what each slot did. The sum for a slot is limited to the duration of the job. The cells do not contain the gaps between attempts,
 * so all remaining time of the slot counts as idle, including the time after its last attempt.
 */
function measureCells(
  slots: StoredTimeline['slots'],
  cells: readonly Cell[],
  others: readonly SlotAttempt[],
  wallMs: number,
  widths: ReadonlyMap<string, number> | undefined,
): SlotUse[] {
  const uses = new Map(slots.map(([node, slot]) => [toSlotKey({ node, slot }), { node, slot, ...createEmptyUse() }]));
  for (const cell of cells) {
    const use = uses.get(toSlotKey(cell));
    if (use === undefined) continue;
    for (const key of ['code', 'start', 'fetch', 'items', 'itemsCode', 'attempts'] as const) use[key] += cell[key];
    use.commit += cell.ms - cell.code - cell.start - cell.fetch;
  }
  for (const attempt of others) {
    const use = uses.get(toSlotKey(attempt));
    if (use !== undefined) addAttempt(use, attempt);
  }
  return [...uses.values()].map((use) => limitUse({ ...use, ...(widths && { slots: widths.get(use.node) }) }, wallMs));
}

function addAttempt(use: ReturnType<typeof createEmptyUse>, attempt: SlotAttempt): void {
  const { out, from, to, phases, kind } = attempt;
  if (phases.length === 0) {
    use[out === 'lost' ? 'nodeLost' : 'duplicate'] += to - from;
    return;
  }
  const [, start = 0, fetch = 0, run = 0] = phases;
  use.code += run;
  use.start += start;
  use.fetch += fetch;
  use.attempts += 1;
  if (kind === 'map') addItems(use, attempt);
}

function limitUse(use: SlotUse, wallMs: number): SlotUse {
  const limited = { ...use };
  let left = wallMs * (use.slots ?? 1);
  for (const kind of ['code', 'nodeLost', 'duplicate', 'start', 'fetch', 'commit'] as const) {
    limited[kind] = Math.max(0, Math.min(left, use[kind]));
    left -= limited[kind];
  }
  return limited;
}
