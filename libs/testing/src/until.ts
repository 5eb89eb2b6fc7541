/**
 * Calls `look` every `everyMs` of real time until it returns a value other than false and undefined. If `look` throws an error, it is
 * called again. `what` describes the condition.
 * @throws Error after `withinMs`, with the last error as its cause.
 */
export async function until<T>(
  look: () => Promise<T | false | undefined> | T | false | undefined,
  { what = String(look), withinMs = 60_000, everyMs = 5 } = {},
): Promise<T> {
  const deadline = Date.now() + withinMs;
  for (;;) {
    let cause: unknown;
    try {
      const found = await look();
      if (found !== undefined && found !== false) return found;
    } catch (error) {
      cause = error;
    }
    if (Date.now() > deadline) throw new Error(`timeout after ${withinMs} ms: ${what}`, { cause });
    await new Promise((done) => setTimeout(done, everyMs));
  }
}
