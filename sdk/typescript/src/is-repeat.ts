/** A worker publishes its module `das` under this key. */
export const workerKey = Symbol.for('das-node.worker');

/**
 * Returns whether the call or the item that runs this code may have run before, and may have had its effects: it is a retry, or its node was
 * lost. It is false outside a worker.
 * @example if (isRepeat() && (await this.payments.exists(order.id))) return;
 */
export function isRepeat(): boolean {
  const worker = Reflect.get(globalThis, workerKey) as { readonly isRepeat?: boolean } | undefined;
  return worker?.isRepeat === true;
}
