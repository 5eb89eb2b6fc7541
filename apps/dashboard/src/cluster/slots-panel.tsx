import type { SlotHistoryView } from '@das/contracts';
import { useLayoutEffect, useRef, useState } from 'react';
import { formatAge } from '../format.js';
import { Button, Failed, Loading, Panel } from '../ui/panel.js';
import ui from '../ui/ui.module.css';
import styles from './cluster.module.css';
import { type Band, findRuns, isDarkArea, placeLabel, stackJobs } from './stack.js';
import { type Minutes, toColour, useHistory } from './use-history.js';

const ranges: readonly { minutes: Minutes; name: string }[] = [
  { minutes: 15, name: '15 min' },
  { minutes: 180, name: '3 h' },
  { minutes: 1_440, name: '1 day' },
];
/** Possible distances between two labels of the time axis (ms). */
const tickSteps = [10_000, 60_000, 180_000, 600_000, 3_600_000, 21_600_000];
const ticksMax = 6;
const heightPx = 120;
const labelPx = 18;
/** Average width of a character in a label (px). A name with wider characters is cut. */
const characterPx = 7;

/** A chart of the jobs that used the slots. Each job is an area, and the areas are stacked. */
export function SlotsPanel() {
  const [minutes, setMinutes] = useState<Minutes>(15);
  const { data, error, refetch } = useHistory(minutes);
  const buttons = ranges.map((range) => (
    <Button
      key={range.minutes}
      small
      aria-pressed={range.minutes === minutes}
      onClick={() => setMinutes(range.minutes)}
    >
      {range.name}
    </Button>
  ));
  return (
    <Panel
      title="Slots by job"
      note={
        <span className={styles.key}>
          <i /> all slots
        </span>
      }
      actions={
        <div className={`${ui.segments} ${ui.end}`} role="group" aria-label="Range">
          {buttons}
        </div>
      }
    >
      {data !== undefined && <Chart history={data} />}
      {data === undefined && error === null && <Loading />}
      {data === undefined && error !== null && <Failed error={error} retry={() => void refetch()} />}
    </Panel>
  );
}

function Chart({ history }: { readonly history: SlotHistoryView }) {
  const area = useRef<HTMLDivElement>(null);
  const width = useWidth(area);
  const steps = history.all.length;
  const most = Math.max(1, ...history.all, ...history.other.map((_, i) => countBusy(history, i)));
  const bands = stackJobs(history);
  const toY = (value: number): number => heightPx - (value / most) * heightPx;
  return (
    <div className={styles.chart}>
      <span style={{ top: 0 }}>{most < 10_000 ? Math.round(most) : `${Math.round(most / 1_000)}k`}</span>
      <span style={{ top: heightPx - 12 }}>0</span>
      <div ref={area} className={styles.area} style={{ height: heightPx }}>
        <svg viewBox={`0 0 ${steps} ${heightPx}`} preserveAspectRatio="none" role="img" aria-label={describe(history)}>
          {bands.map((band) => (
            <path key={`${band.colour} ${band.name}`} d={toPath(band, toY)} fill={toColour(band.colour)} />
          ))}
          <path className={styles.allSlots} d={toSteps(history.all, toY)} />
        </svg>
        {width > 0 &&
          bands.map((band) => <Label key={`${band.colour} ${band.name}`} {...{ band, steps, width, most }} />)}
      </div>
      <TimeAxis ms={steps * history.stepMs} />
    </div>
  );
}

/** The labels below a chart that ends now and shows the last `ms` milliseconds. */
function TimeAxis({ ms }: { readonly ms: number }) {
  const step = tickSteps.find((one) => ms / one <= ticksMax) ?? ms;
  const ages = Array.from({ length: Math.floor(ms / step) }, (_, i) => (i + 1) * step);
  return (
    <div className={styles.axis} aria-hidden="true">
      {ages.map((age) => (
        <span key={age} style={{ right: `${(100 * age) / ms}%` }}>
          {formatAge(age)}
          {age === ages.at(-1) && ' ago'}
        </span>
      ))}
      now
    </div>
  );
}

interface LabelProps {
  readonly band: Band;
  readonly steps: number;
  readonly width: number;
  readonly most: number;
}

function Label({ band, steps, width, most }: LabelProps) {
  const labelWidth = band.name.length * characterPx + 12;
  const place = placeLabel(band, (labelWidth / width) * steps, (labelPx / heightPx) * most);
  if (place === undefined) return null;
  return (
    <span
      className={isDarkArea(band.colour) ? styles.onDark : styles.onLight}
      style={{ left: `${(100 * place.x) / steps}%`, top: heightPx * (1 - place.y / most), maxWidth: labelWidth }}
    >
      {band.name}
    </span>
  );
}

const countBusy = ({ jobs, other }: SlotHistoryView, i: number): number =>
  jobs.reduce((sum, { slots }) => sum + (slots[i] ?? 0), other[i] ?? 0);

/** Returns the outline of a job's area in the chart. It has one point in the middle of each time step. */
function toPath(band: Band, y: (value: number) => number): string {
  return findRuns(band)
    .map(([from, to]) => {
      // Includes the steps before and after the area, in which its height is 0. So it has no gap to the neighboring areas.
      const first = Math.max(0, from - 1);
      const last = band.upper.length - 1;
      const toX = (step: number): number => (step === 0 ? 0 : step === last ? last + 1 : step + 0.5);
      const toPoints = (values: readonly number[]) =>
        values.slice(first, to + 1).map((value, i) => `${toX(first + i)} ${round(y(value))}`);
      return `M${[...toPoints(band.upper), ...toPoints(band.lower).reverse()].join('L')}Z`;
    })
    .join('');
}

/**
 * Returns the line that shows the number of available slots. It is horizontal within each time step, and has a gap where no node was
 * available.
 */
function toSteps(values: readonly number[], y: (value: number) => number): string {
  return values
    .map((value, i) => (value === 0 ? '' : `${(values[i - 1] ?? 0) === 0 ? 'M' : 'L'}${i} ${round(y(value))}H${i + 1}`))
    .join('');
}

const round = (value: number): number => Math.round(value * 10) / 10;

function describe(history: SlotHistoryView): string {
  const last = history.all.length - 1;
  const names = history.jobs.map(({ name }) => name).join(', ');
  const used = `${Math.round(countBusy(history, last))} of ${Math.round(history.all[last] ?? 0)} slots are busy now.`;
  return names === '' ? `${used} No job used slots in this time.` : `${used} The largest jobs were ${names}.`;
}

function useWidth(element: { readonly current: HTMLElement | null }): number {
  const [width, setWidth] = useState(0);
  useLayoutEffect(() => {
    const { current } = element;
    if (current === null) return;
    const observer = new ResizeObserver(() => setWidth(current.clientWidth));
    observer.observe(current);
    return () => observer.disconnect();
  }, [element]);
  return width;
}
