import type { JobView, SpansEvent, Timeline } from '@das/contracts';
import { useQuery } from '@tanstack/react-query';
import { useEffect, useMemo, useRef } from 'react';
import { client, queries } from '../api.js';
import { onSpans, useLive } from '../live/connection.js';
import { hasEnded } from '../live/use-job.js';
import type { Period } from './axis.js';
import { type AttemptsEvent, mergeSpans, prepareTimeline } from './merge-spans.js';

/**
 * If a timeline has more attempts than this, the page requests the timeline again instead of adding attempts. The response then contains
 * totals per period (`bins`) instead of the completed attempts.
 */
const attemptsMax = 25_000;
/** Minimum interval between requests for a timeline with totals per period (ms). */
const binsMs = 10_000;
/**
 * For a large job, the page requests only the visible period and a margin on both sides, so that small movements need no new request. This
 * is the size of one margin, as a share of the visible period.
 */
const marginShare = 0.5;

/** Returns the timeline of a job. While the job runs, the timeline is updated whenever an attempt begins or ends. `nodes` selects some nodes. */
export function useTimeline(job: JobView, view: Period | undefined, nodes: string | undefined) {
  const latest = useRef<AttemptsEvent>(undefined);
  const {
    data: timeline,
    error,
    refetch,
  } = useQuery({
    queryKey: ['timeline', job.id],
    queryFn: async () => addLatest(await client.call('GET /v1/jobs/{id}/timeline', { job: job.id }), latest.current),
    structuralSharing: false,
    // While the panel is not shown, nothing adds the new attempts.
    staleTime: ({ state }) => (state.data?.endedAt === undefined ? 0 : Infinity),
  });
  useEffect(() => {
    latest.current = undefined;
    return onSpans((event) => {
      latest.current = 'again' in event ? undefined : event;
      applySpans(job.id, event);
    });
  }, [job.id]);
  // When a job ends, its stream may stop before the last attempts have arrived. So the timeline is requested again whenever the state of
  // the job changes.
  const { state } = job;
  // The timeline also has marks for changes of the cluster, such as a lost node. The events `spans` do not contain them. So the timeline is
  // requested again after each change during the job.
  const change = useLive('clusterChange');
  const isDuring = change !== undefined && change.at <= (timeline?.endedAt ?? Infinity);
  const requestAgain = () => void queries.invalidateQueries({ queryKey: ['timeline', job.id] });
  useChange(state, requestAgain);
  // A request that was already sent when the job ended is not repeated, and its response can be from before the end.
  useChange(String(timeline !== undefined && timeline.endedAt === undefined && hasEnded(job)), requestAgain);
  useChange(isDuring ? `${change.at} ${change.what}` : undefined, requestAgain);
  const some = useSelected(job.id, nodes);
  const whole = nodes === undefined ? timeline : some.data;
  const shown = usePart(job.id, whole, view, nodes) ?? whole;
  const data = useMemo(() => shown && prepareTimeline(shown), [shown]);
  return { data, ...(nodes === undefined ? { error, refetch } : { error: some.error, refetch: some.refetch }) };
}

/** Requests the timeline of some nodes. Live events do not update it, so it is requested again while the job runs. */
const useSelected = (id: string, nodes: string | undefined) =>
  useQuery({
    queryKey: ['timeline', id, nodes],
    queryFn: () => client.call('GET /v1/jobs/{id}/timeline', { job: id, nodes }),
    enabled: nodes !== undefined,
    structuralSharing: false,
    refetchInterval: ({ state }) => state.data?.endedAt === undefined && binsMs,
    gcTime: 10_000,
  });

/** Calls `act` when a value changes. Does not call it for the first known value. */
function useChange(value: string | undefined, act: () => void): void {
  const before = useRef(value);
  useEffect(() => {
    if (value === before.current || value === undefined) return;
    if (before.current !== undefined) act();
    before.current = value;
  }, [value, act]);
}

/** Adds the latest event to a response. The node caches timelines, so the response can lack attempts that the event contains. */
export const addLatest = (timeline: Timeline, event: AttemptsEvent | undefined): Timeline =>
  event === undefined || timeline.bins !== undefined || timeline.endedAt !== undefined
    ? timeline
    : mergeSpans(timeline, event);

function applySpans(id: string, event: SpansEvent): void {
  const queryKey = ['timeline', id];
  const before = queries.getQueryData<Timeline>(queryKey);
  if (before === undefined) return;
  // A timeline with totals per period changes slowly, so it is requested less often than events arrive.
  const isFresh =
    before.bins !== undefined && Date.now() - (queries.getQueryState(queryKey)?.dataUpdatedAt ?? 0) < binsMs;
  if (isFresh) return;
  const isLarge = before.bins !== undefined || before.spans.lane.length > attemptsMax;
  if ('again' in event || isLarge) void queries.invalidateQueries({ queryKey });
  else queries.setQueryData(queryKey, mergeSpans(before, event));
}

/**
 * Requests the visible period of a large job. Returns undefined if the complete job is visible, or if its timeline already contains all
 * attempts.
 */
function usePart(
  id: string,
  whole: Timeline | undefined,
  view: Period | undefined,
  nodes: string | undefined,
): Timeline | undefined {
  const period = whole?.bins === undefined || view === undefined ? undefined : widen(view);
  const { data } = useQuery({
    queryKey: ['timeline', id, period?.from, period?.to, nodes],
    queryFn: () =>
      client.call('GET /v1/jobs/{id}/timeline', {
        job: id,
        nodes,
        from: (whole?.startedAt ?? 0) + (period?.from ?? 0),
        to: (whole?.startedAt ?? 0) + (period?.to ?? 0),
      }),
    enabled: period !== undefined,
    structuralSharing: false,
    staleTime: Infinity,
    gcTime: 10_000,
  });
  return period === undefined ? undefined : data;
}

/**
 * Returns the period to request: the visible period with a margin. Its limits are rounded, so that small movements of the view need no new
 * request.
 */
export function widen({ from, to }: Period): Period {
  const step = 2 ** Math.ceil(Math.log2(Math.max(1, (to - from) * marginShare)));
  return { from: Math.max(0, Math.floor(from / step) * step), to: Math.ceil(to / step) * step };
}

/**
 * The end of the axis is later than the expected end of the job by this share. So the axis does not have to move each time the expected end
 * changes slightly.
 */
const calmShare = 0.06;

/** Returns the end of the axis of a job (ms since the submission). `before` is the previous end. */
export function chooseEnd(before: number, now: number, expectedEnd: number | undefined): number {
  if (expectedEnd === undefined) return Math.max(1, now);
  const isNear = before >= Math.max(now, expectedEnd) && before - expectedEnd < 2 * calmShare * before;
  return isNear ? before : Math.max(now, expectedEnd) * (1 + calmShare);
}
