import {
  type BinRange,
  type Cell,
  createBinnedTimeline,
  divideTime,
  findBin,
  findBinStart,
} from '../../core/timeline/bins.js';
import { planLanes } from '../../core/timeline/lanes.js';
import { type SlotAttempt, listSlotAttempts } from '../../core/timeline/slot-attempts.js';
import { createTimeline, toSlotKey } from '../../core/timeline/timeline.js';
import { type MemoryOperation, requireJob } from './data.js';

export const readTimeline: MemoryOperation<'readTimeline'> = (context, request) => {
  const { job: id, from, to, recentMs = Infinity, attemptsMax, nodes, runningNodes } = request;
  const job = requireJob(context, id);
  const times = {
    now: context.clock.now(),
    startedAt: job.createdAt,
    endedAt: job.finishedAt,
  };
  const attempts = [...job.parts.values()]
    .flatMap((part) => listSlotAttempts(part, job))
    .filter((attempt) => attempt.to > times.now - recentMs && (nodes?.includes(attempt.node) ?? true));
  const period = { from: from ?? times.startedAt, to: to ?? times.endedAt ?? times.now };
  const shown = attempts.filter((attempt) => attempt.to >= period.from && attempt.from <= period.to);
  const committed = attempts.filter(({ phases }) => phases.length > 0);
  const { lanes, wide, max } = planLanes(committed, runningNodes);
  if (shown.length <= attemptsMax && wide === undefined) return createTimeline(times, attempts, { from, to });
  const range = divideTime(times, period.from, period.to, lanes);
  const others = attempts.filter(({ phases }) => phases.length === 0);
  const exceptions = shown.filter(({ out, phases }) => out !== 'done' && phases.length > 0);
  return createBinnedTimeline(times, range, toCells(committed, range), others, exceptions, { max, wide });
};

function toCells(attempts: readonly SlotAttempt[], range: BinRange): Cell[] {
  const end = findBinStart(range, range.count);
  return [...Map.groupBy(attempts, (attempt) => `${toSlotKey(attempt)} ${findBin(range, attempt)}`).values()].flatMap(
    (group) => {
      const [first] = group;
      if (first === undefined) return [];
      const sum = (toValue: (attempt: SlotAttempt) => number): number =>
        group.reduce((all, one) => all + toValue(one), 0);
      const count = (wanted: SlotAttempt['out']): number => group.filter(({ out }) => out === wanted).length;
      return {
        node: first.node,
        slot: first.slot,
        bin: findBin(range, first),
        ms: sum((one) => one.to - one.from),
        shownMs: sum((one) => Math.max(0, Math.min(one.to, end) - one.from)),
        code: sum(({ phases }) => phases[3] ?? 0),
        start: sum(({ phases }) => phases[1] ?? 0),
        fetch: sum(({ phases }) => phases[2] ?? 0),
        items: sum(({ kind, items }) => (kind === 'map' ? items : 0)),
        itemsCode: sum(({ kind, phases }) => (kind === 'map' ? (phases[3] ?? 0) : 0)),
        attempts: group.length,
        again: count('again'),
        failed: count('failed'),
        step: count('step'),
      };
    },
  );
}
