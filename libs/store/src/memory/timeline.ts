import { timelineLimits } from '@das/contracts';
import {
  type BinRange,
  type Cell,
  createBinnedTimeline,
  divideTime,
  findBin,
  findBinStart,
} from '../core/timeline/bins.js';
import { type SlotAttempt, listSlotAttempts } from '../core/timeline/slot-attempts.js';
import { createTimeline, groupBy, listSlots, toSlotKey } from '../core/timeline/timeline.js';
import { type MemoryOperation, requireJob } from './data.js';

export const readTimeline: MemoryOperation<'readTimeline'> = (context, request) => {
  const { job: id, from, to, recentMs = Infinity, attemptsMax } = request;
  const job = requireJob(context, id);
  const times = {
    now: context.clock.now(),
    startedAt: job.createdAt,
    endedAt: job.finishedAt,
  };
  const attempts = [...job.parts.values()]
    .flatMap((part) => listSlotAttempts(part, job))
    .filter((attempt) => attempt.to > times.now - recentMs);
  const period = { from: from ?? times.startedAt, to: to ?? times.endedAt ?? times.now };
  const shown = attempts.filter((attempt) => attempt.to >= period.from && attempt.from <= period.to);
  if (shown.length <= attemptsMax) return createTimeline(times, attempts, { from, to });
  const range = divideTime(times, period.from, period.to, listSlots(attempts).length);
  const committed = attempts.filter(({ phases }) => phases.length > 0);
  const others = attempts.filter(({ phases }) => phases.length === 0);
  const exceptions = shown.filter(({ out, phases }) => out !== 'done' && phases.length > 0);
  const max = timelineLimits.exceptionsMax;
  return createBinnedTimeline(times, range, toCells(committed, range), others, exceptions, { max });
};

function toCells(attempts: readonly SlotAttempt[], range: BinRange): Cell[] {
  const end = findBinStart(range, range.count);
  return [...groupBy(attempts, (attempt) => `${toSlotKey(attempt)} ${findBin(range, attempt)}`).values()].flatMap(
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
