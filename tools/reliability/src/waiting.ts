/** Resolves after `ms` milliseconds. */
export const pause = (ms: number): Promise<void> => new Promise((done) => setTimeout(done, ms));

/** Resolves with the result of `work`, or with undefined if `work` takes longer than `ms`. */
export async function waitAtMost<T>(work: Promise<T>, ms: number): Promise<T | undefined> {
  let timer: NodeJS.Timeout | undefined;
  const timeout = new Promise<undefined>((done) => (timer = setTimeout(() => done(undefined), ms)));
  try {
    return await Promise.race([work, timeout]);
  } finally {
    clearTimeout(timer);
  }
}

/** Calls `look` until it returns a value or the time has expired. A rejection counts as no value. */
export async function waitFor<T>(
  look: () => Promise<T | undefined>,
  withinMs: number,
  everyMs: number,
): Promise<T | undefined> {
  for (const deadline = Date.now() + withinMs; ;) {
    const found = await look().catch(() => undefined);
    if (found !== undefined || Date.now() > deadline) return found;
    await pause(everyMs);
  }
}
