import type { Report, ShareKind } from '@das/contracts';

/** The name, note and color of each kind of time in the report. */
export const shareTexts: Readonly<
  Record<ShareKind, { readonly name: string; readonly note: string; readonly colour: string }>
> = {
  code: { name: 'Your code', note: 'in attempts whose result was used', colour: 'done-1' },
  nodeLost: { name: 'Unavailable nodes', note: 'including lost work', colour: 'lost' },
  duplicate: { name: 'Discarded work', note: 'of attempts without a result', colour: 'again' },
  start: { name: 'Starting workers', note: 'and importing the script', colour: 'step' },
  fetch: { name: 'Reading input', note: '', colour: 'job-0' },
  commit: { name: 'Storing output', note: '', colour: 'job-4' },
  idle: { name: 'Not used by this job', note: '', colour: 'other' },
  tail: { name: 'Waiting for the last items', note: '', colour: 'spare' },
};

const units = [
  { name: 'h', ms: 3_600_000 },
  { name: 'min', ms: 60_000 },
  { name: 's', ms: 1_000 },
] as const;

export interface ShareRow {
  readonly kind: ShareKind;
  /** Share of the total time of all slots, 0 to 1. */
  readonly share: number;
  readonly time: string;
  readonly percent: string;
}

/**
 * Returns the rows of the table that shows how the slots used their time. The first row is the time of the user's code. The other rows are
 * sorted from largest to smallest. The displayed times and percentages add up exactly.
 */
export function toShareRows({ shares, slotMs }: Pick<Report, 'shares' | 'slotMs'>): {
  rows: ShareRow[];
  total: string;
} {
  if (slotMs === 0) return { rows: [], total: '' };
  const unit = units.find(({ ms }) => slotMs >= 5 * ms) ?? units[2];
  const used = shares
    .filter(({ ms }) => ms > 0)
    .sort((a, b) => Number(b.kind === 'code') - Number(a.kind === 'code') || b.ms - a.ms);
  const times = roundParts(used.map(({ ms }) => (10 * ms) / unit.ms));
  const percents = roundParts(used.map(({ ms }) => (1_000 * ms) / slotMs));
  const rows = used.map(({ kind, ms }, i) => ({
    kind,
    share: ms / slotMs,
    time: `${formatTenths(times[i] ?? 0)} ${unit.name}`,
    percent: `${formatTenths(percents[i] ?? 0)} %`,
  }));
  return { rows, total: `${formatTenths(Math.round((10 * slotMs) / unit.ms))} ${unit.name}` };
}

/** Rounds numbers so that the results add up to the rounded sum of the numbers. The numbers with the largest fractions are rounded up. */
export function roundParts(values: readonly number[]): number[] {
  const rounded = values.map(Math.floor);
  const missing =
    Math.round(values.reduce((sum, value) => sum + value, 0)) - rounded.reduce((sum, value) => sum + value, 0);
  const byFraction = [...values.keys()].sort((a, b) => ((values[b] ?? 0) % 1) - ((values[a] ?? 0) % 1));
  for (const i of byFraction.slice(0, missing)) rounded[i] = (rounded[i] ?? 0) + 1;
  return rounded;
}

const formatTenths = (tenths: number): string =>
  (tenths / 10).toLocaleString('en', { minimumFractionDigits: 1, maximumFractionDigits: 1 });

/** Describes how much faster the job was than on one slot. */
export const describeSpeedUp = ({ speedUp, slots }: Pick<Report, 'speedUp' | 'slots'>): string =>
  `${speedUp < 10 ? speedUp.toFixed(1) : Math.round(speedUp)} times as fast as one slot (maximum: ${slots})`;
