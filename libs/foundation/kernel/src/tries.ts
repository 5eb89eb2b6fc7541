interface TryRules {
  readonly triesMax: number;
  readonly isRetryable: (error: unknown) => boolean;
  /** Called between two tries, with the number of the one that has failed. */
  readonly beforeRetry?: (tries: number) => unknown;
}

/** Calls `act` with the number of the try, from 1, until it succeeds. @throws the first error that is not retryable, or that of the last try. */
export async function tryRepeatedly<T>(act: (tries: number) => Promise<T>, rules: TryRules): Promise<T> {
  for (let tries = 1; ; tries++) {
    try {
      return await act(tries);
    } catch (error) {
      if (!rules.isRetryable(error) || tries >= rules.triesMax) throw error;
      await rules.beforeRetry?.(tries);
    }
  }
}
