import type { SlotHistoryView } from '@das/contracts';

/** The area of one job in the chart of the slots. `lower` and `upper` are its edges, with one value for each time step. */
export interface Band {
  readonly name: string;
  /** Number of the job's color. Undefined for the area that combines all other jobs. */
  readonly colour: number | undefined;
  readonly lower: readonly number[];
  readonly upper: readonly number[];
}

/**
 * Returns whether an area needs the text color for dark areas. Areas with an even color number are dark in the light theme, and light in the
 * dark theme.
 */
export const isDarkArea = (colour: Band['colour']): boolean => colour !== undefined && colour % 2 === 0;

const findStart = (slots: readonly number[]): number => slots.findIndex((value) => value > 0);

/** Stacks the areas of the jobs. Older jobs are below newer ones, so that the areas of older jobs do not move when a new job starts. */
export function stackJobs({ jobs, other }: Pick<SlotHistoryView, 'jobs' | 'other'>): Band[] {
  const coloured = jobs.map(({ name, slots }, colour) => ({ name, slots, colour }));
  const sorted = coloured.sort((one, next) => findStart(one.slots) - findStart(next.slots));
  const layers = [{ name: 'Other jobs', slots: other, colour: undefined }, ...sorted];
  let lower = other.map(() => 0);
  return layers
    .map(({ name, slots, colour }) => {
      const upper = lower.map((value, i) => value + (slots[i] ?? 0));
      const band = { name, colour, lower, upper };
      lower = upper;
      return band;
    })
    .filter((band) => band.upper.some((value, i) => value > (band.lower[i] ?? 0)));
}

/** Returns the periods in which the area of a job is visible, as ranges of time steps. Each period is drawn as one polygon. */
export function findRuns({ lower, upper }: Band): [from: number, to: number][] {
  const runs: [number, number][] = [];
  upper.forEach((value, i) => {
    if (value <= (lower[i] ?? 0)) return;
    const last = runs.at(-1);
    if (last?.[1] === i) last[1] = i + 1;
    else runs.push([i, i + 1]);
  });
  return runs;
}

/**
 * Returns the best place for a label within the area of a job: the place with the most space above and below the label. The label is
 * `width` time steps wide and `height` slots high. Returns undefined if it does not fit.
 */
export function placeLabel(band: Band, width: number, height: number): { x: number; y: number } | undefined {
  let best: { x: number; y: number; space: number } | undefined;
  const steps = Math.ceil(width);
  for (const [from, to] of findRuns(band)) {
    for (let i = from; i + steps <= to; i += 1) {
      // The edges run through the middle of each step, so the steps before and after the label also shape them.
      const near = [Math.max(0, i - 1), i + steps + 1] as const;
      const floor = Math.max(...band.lower.slice(...near));
      const ceiling = Math.min(...band.upper.slice(...near));
      const space = ceiling - floor;
      if (space >= height && space > (best?.space ?? 0)) best = { x: i + steps / 2, y: (floor + ceiling) / 2, space };
    }
  }
  return best;
}
