import { Fault, type PolicyTexts, readPolicies, readRunningPolicies } from '@das/contracts';
import { type Clock, getErrorMessage } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import { StartError, sleep } from '@das/platform';

/** Injects the result of {@link readStartPolicies}. */
export const START_POLICIES = Symbol('StartPolicies');

/** Time for another election service to reply (ms). NATS reports at once that there is none. */
const peerReplyMs = 1_000;
/** Time for a results-store to reply (ms). It may start at the same time as this service. */
const storeReplyMs = 60_000;
/** Pause before the next request while the database is unavailable (ms). */
const againMs = 500;

/**
 * Returns the policies with which the cluster has started. The stored ones count only if no other election service runs. Otherwise the
 * restart of one node would mix two strategies.
 * @throws StartError if neither replies.
 */
export async function readStartPolicies(bus: ServiceBus, clock: Clock): Promise<PolicyTexts> {
  const deadline = clock.monotonic() + storeReplyMs;
  for (;;) {
    try {
      const running = bus.request(readRunningPolicies, {}, { tryMs: peerReplyMs, once: true });
      return (await running.catch(() => bus.request(readPolicies, {}))).body.texts;
    } catch (cause) {
      if (!(cause instanceof Fault && cause.retryable) || clock.monotonic() >= deadline)
        throw new StartError(`the election strategy cannot be read: ${getErrorMessage(cause)}`, {
          cause,
          hint: 'start the database and a node with a results-store first',
        });
      await sleep(clock, againMs);
    }
  }
}
