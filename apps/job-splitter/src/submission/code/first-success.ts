/** The result of {@link findFirstSuccess} if no request succeeds: all candidates in their order, each with the error of its request. */
export type FailedRequests<Asked> = ReadonlyArray<readonly [Asked, unknown]>;

/**
 * Sends requests to the candidates in their order, at most `atOnce` at a time, and returns the first reply. No request is sent after a
 * reply has arrived.
 */
export async function findFirstSuccess<Asked, Answer>(
  all: readonly Asked[],
  atOnce: number,
  ask: (one: Asked) => Promise<Answer>,
): Promise<{ readonly answer: Answer } | { readonly refusals: FailedRequests<Asked> }> {
  const refusals = new Map<Asked, unknown>();
  const left = all.values();
  let over = false;
  const askOn = async (): Promise<{ readonly answer: Answer }> => {
    for (const one of left) {
      if (over) break;
      try {
        const answer = await ask(one);
        over = true;
        return { answer };
      } catch (error) {
        refusals.set(one, error);
      }
    }
    throw new Error('there are no more candidates');
  };
  return Promise.any(Array.from({ length: atOnce }, askOn)).catch(() => ({
    refusals: all.map((one) => [one, refusals.get(one)] as const),
  }));
}
