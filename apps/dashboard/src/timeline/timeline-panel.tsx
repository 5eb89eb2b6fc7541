import type { AttemptOutcome, JobRow, JobView, Timeline } from '@das/contracts';
import { useCallback, useEffect, useRef, useState, type ReactNode } from 'react';
import { formatNumber } from '../format.js';
import { Button, Failed, Loading, Panel } from '../ui/panel.js';
import { useTheme } from '../ui/theme.js';
import ui from '../ui/ui.module.css';
import type { Period } from './axis.js';
import { type Selection, TimelineChart } from './chart.js';
import { describeSelection, describeTimeline, legend } from './describe.js';
import { Details } from './details.js';
import { NodePath } from './node-path.js';
import type { NodeGroup } from './rows.js';
import type { TimelineData } from './scene.js';
import styles from './timeline.module.css';
import { chooseEnd, useTimeline } from './use-timeline.js';

const icons: Readonly<Record<AttemptOutcome, ReactNode>> = {
  done: [0, 1, 2, 3].map((tone) => <path key={tone} d={`M${4 * tone} 0h4v10h-4z`} fill={`var(--done-${tone})`} />),
  step: <path d="M0 0h16v10H0z" fill="var(--step)" />,
  running: (
    <>
      <path d="M0 0h16v10H0z" fill="var(--run)" opacity="0.2" />
      <path d="M16 1H1v8h15" fill="none" stroke="var(--run)" strokeWidth="2" />
    </>
  ),
  again: (
    <>
      <path d="M0 0h16v10H0z" fill="var(--done-1)" />
      <path d="M6 0h10v10z" fill="var(--again)" />
    </>
  ),
  failed: <path d="M6 0h4v10H6z" fill="var(--failed)" />,
  lost: (
    <path
      d="M.5.5h15v9H.5zM1 5l4-4M1 9l8-8M5 9l8-8M9 9l6-6M13 9l2-2"
      fill="none"
      stroke="var(--lost)"
      strokeWidth="1.2"
    />
  ),
  spare: <path d="M0 0h2v3.5h14v3H2V10H0z" fill="var(--spare)" />,
};

/** The shape of an outcome, as in the timeline. */
const LegendIcon = ({ outcome }: { readonly outcome: AttemptOutcome }) => (
  <svg width="16" height="10" viewBox="0 0 16 10" aria-hidden="true">
    {icons[outcome]}
  </svg>
);

interface Props {
  readonly job: JobView;
  readonly row: JobRow;
  /** `current` is the chart, or null while it is not visible. With it, other panels can change the period that the chart shows. */
  readonly chart: { current: TimelineChart | null };
}

/** What every slot did, from the submission to the end of the job. */
export function TimelinePanel({ job, row, chart }: Props) {
  const [view, setView] = useState<Period>();
  const [hidden, setHidden] = useState<ReadonlySet<AttemptOutcome>>(new Set());
  // The groups that the user has opened, the outermost first.
  const [path, setPath] = useState<readonly NodeGroup[]>([]);
  const { data, error, refetch } = useTimeline(job, view, path.at(-1)?.nodes.join(','));
  const open = useCallback((group: NodeGroup) => setPath((before) => [...before, group]), []);
  const toggle = (outcome: AttemptOutcome): void =>
    setHidden((before) => {
      const next = new Set(before);
      if (!next.delete(outcome)) next.add(outcome);
      return next;
    });
  const isEmpty = data?.timeline.slots.length === 0;
  return (
    <Panel
      title="Every part on every slot"
      actions={
        data !== undefined &&
        !isEmpty && (
          <>
            <Legend counts={data.timeline.counts} hidden={hidden} toggle={toggle} />
            <ZoomButtons chart={chart} isWhole={view === undefined} />
          </>
        )
      }
    >
      <NodePath timeline={data?.timeline} path={path} setPath={setPath} />
      {data === undefined && (error === null ? <Loading /> : <Failed error={error} retry={() => void refetch()} />)}
      {isEmpty && <p className={ui.message}>Each part appears here as soon as a slot runs it.</p>}
      {data !== undefined && !isEmpty && <Chart {...{ data, row, hidden, chart, setView, open, job }} />}
    </Panel>
  );
}

interface LegendProps {
  readonly counts: Timeline['counts'];
  readonly hidden: ReadonlySet<AttemptOutcome>;
  readonly toggle: (outcome: AttemptOutcome) => void;
}

/** Explains the shapes in the timeline, with the number of attempts for each shape. A click hides or shows a shape. */
function Legend({ counts, hidden, toggle }: LegendProps) {
  return (
    <div className={styles.legend} role="group" aria-label="Attempts by outcome">
      {legend
        .filter(({ outcome }) => counts[outcome] > 0)
        .map(({ outcome, name }) => (
          <button key={outcome} type="button" aria-pressed={!hidden.has(outcome)} onClick={() => toggle(outcome)}>
            <LegendIcon outcome={outcome} />
            {name} <b>{formatNumber(counts[outcome])}</b>
          </button>
        ))}
    </div>
  );
}

interface ZoomProps {
  readonly chart: { readonly current: TimelineChart | null };
  readonly isWhole: boolean;
}

function ZoomButtons({ chart, isWhole }: ZoomProps) {
  return (
    <div className={`${ui.segments} ${styles.zoom}`} role="group" aria-label="Visible time">
      <Button small aria-label="Zoom out" disabled={isWhole} onClick={() => chart.current?.zoomOut()}>
        −
      </Button>
      <Button small aria-label="Zoom in" onClick={() => chart.current?.zoomIn()}>
        +
      </Button>
      <Button small disabled={isWhole} onClick={() => chart.current?.showAll()}>
        Whole job
      </Button>
    </div>
  );
}

interface ChartProps {
  readonly data: TimelineData;
  readonly row: JobRow;
  readonly job: JobView;
  readonly hidden: ReadonlySet<AttemptOutcome>;
  readonly chart: { current: TimelineChart | null };
  readonly setView: (view: Period | undefined) => void;
  readonly open: (group: NodeGroup) => void;
}

/** Draws the timeline on a canvas. React renders only the details of the selected attempt. */
function Chart({ data, row, job, hidden, chart, setView, open }: ChartProps) {
  const canvas = useRef<HTMLCanvasElement>(null);
  const [selection, setSelection] = useState<Selection>();
  const theme = useTheme();
  const end = useRef(0);
  useEffect(() => {
    if (canvas.current === null) return undefined;
    const created = new TimelineChart(canvas.current, setSelection, setView, open);
    chart.current = created;
    return () => (created.close(), setView(undefined));
  }, [chart, setView, open]);
  const { leftMs, state } = row;
  useEffect(() => {
    const expectedEnd = state === 'running' && leftMs !== undefined ? data.now + leftMs : undefined;
    end.current = chooseEnd(end.current, data.now, expectedEnd);
    chart.current?.show({ data, hidden, expectedEnd, end: end.current });
  }, [chart, data, hidden, leftMs, state]);
  useEffect(() => chart.current?.changeTheme(), [chart, theme]);
  return (
    <div className={styles.chart}>
      <canvas
        ref={canvas}
        tabIndex={0}
        role="application"
        aria-roledescription="timeline"
        aria-label={describeTimeline(data.timeline, row)}
        aria-describedby="timeline-keys"
        onKeyDown={(event) => {
          if (event.ctrlKey || event.metaKey || event.altKey) return;
          if (chart.current?.handleKey(event.key) === true) event.preventDefault();
        }}
      />
      <p id="timeline-keys" hidden>
        The arrow keys select a part, Enter pins its details, plus and minus zoom, and 0 shows the complete job. The tab
        Parts contains the same as a table.
      </p>
      <p className={ui.hiddenText} role="status">
        {selection === undefined ? '' : describeSelection(selection.details)}
      </p>
      {selection !== undefined && (
        <Details job={job} selection={selection} onClose={() => chart.current?.closeDetails()} />
      )}
    </div>
  );
}
