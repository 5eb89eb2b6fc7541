import { succeeds } from './errors.js';

interface BatchRules<Task> {
  /** Further tasks can arrive during this pause before each batch. It must not reject. */
  readonly pause?: () => Promise<unknown>;
  /** Returns whether a task may join a batch that is not empty. Otherwise, it waits for a later one. */
  readonly mayJoin?: (batch: readonly Task[], task: Task) => boolean;
}

/**
 * Runs tasks in batches, one batch at a time. The tasks that arrive during one batch form the next. `run` returns one result for each task.
 * If it rejects, so do all calls of its batch.
 */
export function shareBatches<Task, Result>(
  run: (batch: Task[]) => Promise<readonly Result[]>,
  { pause, mayJoin = () => true }: BatchRules<Task> = {},
): (task: Task) => Promise<Result> {
  const waiting: Array<{ readonly task: Task; readonly resolve: (result: Promise<Result>) => void }> = [];
  let isBusy = false;
  const runAll = async (): Promise<void> => {
    isBusy = true;
    while (waiting.length > 0) {
      await pause?.();
      const batch: Task[] = [];
      const members: typeof waiting = [];
      for (const one of waiting.splice(0)) {
        const joins = batch.length === 0 || mayJoin(batch, one.task);
        (joins ? members : waiting).push(one);
        if (joins) batch.push(one.task);
      }
      const results = new Promise<readonly Result[]>((resolve) => resolve(run(batch)));
      members.forEach(({ resolve }, at) => resolve(results.then((all) => all[at]!)));
      await succeeds(results);
    }
    isBusy = false;
  };
  return (task) =>
    new Promise((resolve) => {
      waiting.push({ task, resolve });
      if (!isBusy) void runAll();
    });
}

/** Lets concurrent callers share the runs of an action. Each caller gets the outcome of a run that has begun after its call. */
export const shareRuns = <T>(action: () => Promise<T>): (() => Promise<T>) =>
  shareBatches<void, T>((calls) => action().then((outcome) => calls.map(() => outcome)));
