/**
 * Lets concurrent callers share the runs of an action. The calls that arrive during one run share the next one. So each caller gets the
 * outcome of a run that has begun after its call.
 */
export function shareRuns<T>(action: () => Promise<T>): () => Promise<T> {
  let last: Promise<unknown> = Promise.resolve();
  let next: Promise<T> | undefined;
  const run = (): Promise<T> => {
    next = undefined;
    return action();
  };
  return () => (last = next ??= last.then(run, run));
}
