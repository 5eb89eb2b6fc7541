import type { NodeId } from '@das/kernel';
import { type StoredTimeline, createEmptyUse } from '@das/store';
import type { RunningAttempts } from '../../shared/heartbeats.js';

const listLoads = ({ loads, nodes }: RunningAttempts): NonNullable<RunningAttempts['loads']> =>
  loads ??
  nodes.map(({ node, ageMs, attempts }) => {
    return { node, attempts: attempts.length, runningMs: attempts.map(({ runningMs }) => runningMs + ageMs) };
  });

/** Adds running attempts to a timeline that has one lane per node. They are too many to list, so they are added to the bins and the sums. */
export function addRunningToLanes(timeline: StoredTimeline, known: RunningAttempts): StoredTimeline {
  const running = new Map(listLoads(known).map((load) => [load.node, load]));
  const { now, startedAt, bins, widths = [], use } = timeline;
  if (bins === undefined) return timeline;
  const stored = new Set(timeline.slots.map(([node]) => node));
  const added = [...running.keys()].filter((node) => !stored.has(node));
  const slots = [...timeline.slots, ...added.map((node): [NodeId, number] => [node, 0])];
  const empty = Array<number>(bins.count ?? 0).fill(0);
  const lanes = slots.map(([node], lane) => {
    const { attempts = 0, runningMs = [] } = running.get(node) ?? {};
    const starts = runningMs.map((ms) => Math.max(startedAt, now - ms));
    const measure = (from: number, to: number): number =>
      starts.reduce(
        (sum, start) => sum + (attempts / starts.length) * Math.max(0, Math.min(now, to) - Math.max(from, start)),
        0,
      );
    const [before = 0, ended = { ...createEmptyUse(), node, slot: 0 }] = [widths[lane], use[lane]];
    const width = Math.max(before, attempts);
    const busy = (bins.busy[lane] ?? empty).map((percent, bin) => {
      const ms = measure(bins.from + bin * bins.stepMs, bins.from + (bin + 1) * bins.stepMs);
      return Math.min(100, Math.round((percent * before + (100 * ms) / bins.stepMs) / width));
    });
    return { width, busy, use: { ...ended, slots: width, code: ended.code + measure(startedAt, now) } };
  });
  return {
    ...timeline,
    slots,
    widths: lanes.map(({ width }) => width),
    bins: { ...bins, busy: lanes.map(({ busy }) => busy), pace: slots.map((_, lane) => bins.pace[lane] ?? empty) },
    use: lanes.map((lane) => lane.use),
    counts: { ...timeline.counts, running: [...running.values()].reduce((sum, { attempts }) => sum + attempts, 0) },
  };
}
