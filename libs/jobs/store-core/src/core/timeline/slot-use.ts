import { type SlotUse, phaseIndex } from '@das/contracts';
import type { SlotAttempt } from './slot-attempts.js';

/**
 * Returns the start and the end of the user code of an attempt. An attempt without a commit has no measured phases, so its complete time
 * counts as user code.
 */
function findCode({ from, to, phases }: SlotAttempt): { readonly from: number; readonly to: number } {
  const [, start = 0, fetch = 0, run = to - from] = phases;
  const codeFrom = Math.min(to, from + start + fetch);
  return { from: codeFrom, to: Math.min(to, codeFrom + run) };
}

/** The period in which the last items of a job ran, and no further item waited for a slot. */
interface Tail {
  readonly from: number;
  readonly to: number;
}

/**
 * Returns the period from the start of the last part with items to the end of all items. Before it, a slot without an attempt served
 * another job, or a limit held the job back. After it, only steps such as `gather` ran. A repeated attempt does not move its start.
 */
export function findTail(attempts: readonly SlotAttempt[]): Tail {
  const starts = new Map<number, number>();
  let to = 0;
  for (const attempt of attempts) {
    if (attempt.kind !== 'map') continue;
    starts.set(attempt.item, Math.min(attempt.from, starts.get(attempt.item) ?? Infinity));
    to = Math.max(to, attempt.to);
  }
  return { from: [...starts.values()].reduce((last, from) => Math.max(last, from), 0), to };
}

/**
 * Adds up what one slot did between `since` and `until`. Each moment counts once, even if two attempts overlap. `attempts` contains the
 * attempts of the slot, in any order.
 * The time between the user code of two attempts counts as the commit of the first attempt, then as the start and the fetch of the second
 * one. Each of these phases gets at most its measured duration.
 * Any time that is left counts as idle. If the first attempt was lost with its node, this time counts as unavailable instead.
 */
export function measureSlot(
  attempts: readonly SlotAttempt[],
  since: number,
  until: number,
  tail: Tail,
): SlotUse | undefined {
  const sorted = [...attempts].sort((a, b) => a.from - b.from || a.to - b.to);
  const [first] = sorted;
  if (first === undefined) return undefined;
  const use = { node: first.node, slot: first.slot, ...createEmptyUse() };
  let at = since;
  let before: SlotAttempt | undefined;
  /**
   * Moves `at` forward to `to`. Adds the time between them to the kinds in `wanted`, in this order. Each kind gets at most the duration
   * that `wanted` contains for it.
   */
  const divide = (
    to: number,
    wanted: readonly (readonly [keyof ReturnType<typeof createEmptyUse>, number])[],
  ): void => {
    let left = Math.max(0, Math.min(to, until) - at);
    at += left;
    for (const [kind, ms] of wanted) {
      const taken = Math.max(0, Math.min(left, ms));
      use[kind] += taken;
      left -= taken;
    }
  };
  const getCommitMs = (): number =>
    before === undefined || before.phases.length === 0 ? 0 : before.to - findCode(before).to;
  const getRestKinds = (otherwise: readonly (readonly ['tail', number])[]) =>
    before?.out === 'lost' ? [['nodeLost', Infinity] as const] : otherwise;
  for (const attempt of sorted) {
    const [, start = 0, fetch = 0] = attempt.phases;
    const code = findCode(attempt);
    divide(code.from, [['commit', getCommitMs()], ['start', start], ['fetch', fetch], ...getRestKinds([])]);
    const isCommitted = attempt.phases.length > 0;
    divide(code.to, [[isCommitted ? 'code' : attempt.out === 'lost' ? 'nodeLost' : 'duplicate', Infinity]]);
    if (isCommitted) use.attempts += 1;
    if (attempt.kind === 'map') addItems(use, attempt);
    if (before === undefined || attempt.to >= before.to) before = attempt;
  }
  divide(at + getCommitMs(), [['commit', Infinity]]);
  divide(tail.from, getRestKinds([]));
  divide(tail.to, getRestKinds([['tail', Infinity]]));
  divide(until, getRestKinds([]));
  return use;
}

/**
 * Adds the items of a committed `map` attempt, and the duration of its user code. An attempt without a commit has no phases, and completed
 * no items.
 */
export function addItems(use: Pick<SlotUse, 'items' | 'itemsCode'>, { items, phases }: SlotAttempt): void {
  if (phases.length === 0) return;
  use.items += items;
  use.itemsCode += phases[phaseIndex.userCode] ?? 0;
}

/** Returns the use of a slot that did nothing. */
export const createEmptyUse = () => ({
  code: 0,
  nodeLost: 0,
  duplicate: 0,
  start: 0,
  fetch: 0,
  commit: 0,
  tail: 0,
  attempts: 0,
  items: 0,
  itemsCode: 0,
});
