import { succeeds } from './errors.js';

interface BatchRules<Task> {
  /** Further tasks can arrive during this pause before each batch. It must not reject. */
  readonly pause?: () => Promise<unknown>;
  readonly tasksMax?: number;
  /** Limits the sum of the sizes in a batch. A larger task runs alone. */
  readonly size?: { readonly max: number; readonly of: (task: Task) => number };
  /** Tasks with the same key run in separate batches, in the order of their arrival. */
  readonly getKey?: (task: Task) => string;
  /** Returns whether a task may join a batch that is not empty. Otherwise, it waits for a later one. */
  readonly mayJoin?: (batch: readonly Task[], task: Task) => boolean;
}

interface Waiting<Task, Result> {
  readonly task: Task;
  readonly resolve: (result: Result) => void;
  readonly reject: (reason: unknown) => void;
}

/**
 * Runs tasks in batches, one batch at a time. The tasks that arrive during one batch form the next, so a single task never waits for a
 * timer. `run` returns one result for each task. A result that is a promise does not delay the next batch. If `run` rejects, so do all
 * calls of its batch.
 */
export function shareBatches<Task, Result>(
  run: (batch: Task[]) => Promise<readonly (Result | Promise<Result>)[]>,
  rules: BatchRules<Task> = {},
): (task: Task) => Promise<Result> {
  let waiting: Waiting<Task, Result | Promise<Result>>[] = [];
  let isBusy = false;
  const runAll = async (): Promise<void> => {
    isBusy = true;
    while (waiting.length > 0) {
      await rules.pause?.();
      const [members, later] = takeBatch(waiting, rules);
      waiting = later;
      const results = new Promise<Awaited<ReturnType<typeof run>>>((resolve) =>
        resolve(run(members.map(({ task }) => task))),
      );
      results.then(
        (all) => members.forEach(({ resolve }, at) => resolve(all[at]!)),
        (reason: unknown) => members.forEach(({ reject }) => reject(reason)),
      );
      await succeeds(results);
    }
    isBusy = false;
  };
  return (task) =>
    new Promise((resolve, reject) => {
      waiting.push({ task, resolve, reject });
      if (!isBusy) void runAll();
    });
}

/** Returns the members of the next batch, and the others. */
function takeBatch<Task, Member extends { readonly task: Task }>(
  waiting: readonly Member[],
  { tasksMax = Infinity, size, getKey, mayJoin }: BatchRules<Task>,
): [Member[], Member[]] {
  const members: Member[] = [];
  const later: Member[] = [];
  const batch: Task[] = [];
  const keys = new Set<string>();
  let room = size?.max ?? Infinity;
  for (const [at, member] of waiting.entries()) {
    if (batch.length === tasksMax) return [members, later.concat(waiting.slice(at))];
    const { task } = member;
    const key = getKey?.(task);
    const own = size?.of(task) ?? 0;
    const isFree = key === undefined || !keys.has(key);
    const joins = batch.length === 0 || (isFree && own <= room && mayJoin?.(batch, task) !== false);
    if (key !== undefined) keys.add(key);
    (joins ? members : later).push(member);
    if (!joins) continue;
    batch.push(task);
    room -= own;
  }
  return [members, later];
}

/** Lets concurrent callers share the runs of an action. Each caller gets the outcome of a run that has begun after its call. */
export const shareRuns = <T>(action: () => Promise<T>): (() => Promise<T>) =>
  shareBatches<void, T>((calls) => action().then((outcome) => calls.map(() => outcome)));
