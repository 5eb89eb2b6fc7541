/** A worker publishes its module `das` under this key. */
export const workerKey = Symbol.for('das-node.worker');

/** The worker and the user's module each have a copy of this file, so they share the counter under this key. */
const resentKey = Symbol.for('das-node.resent-calls');
const countResent = (): number => (Reflect.get(globalThis, resentKey) as number | undefined) ?? 0;

/**
 * Runs a call that an earlier job may have begun, which the cluster does not know. The mark holds for the whole worker, because a library
 * can lose the asynchronous context of a call, and a wrong no would repeat an effect.
 */
export async function runAsRepeat<T>(run: () => Promise<T>): Promise<T> {
  Reflect.set(globalThis, resentKey, countResent() + 1);
  try {
    return await run();
  } finally {
    Reflect.set(globalThis, resentKey, countResent() - 1);
  }
}

/**
 * Returns whether the call or the item that runs this code may have run before, and may have had its effects: it is a retry, or its node was
 * lost. It is false outside a worker.
 * @example if (isRepeat() && (await this.payments.exists(order.id))) return;
 */
export function isRepeat(): boolean {
  const worker = Reflect.get(globalThis, workerKey) as { readonly isRepeat?: boolean } | undefined;
  return worker?.isRepeat === true || countResent() > 0;
}
