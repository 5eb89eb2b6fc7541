import { reportEveryMs } from '@das/contracts';
import { type Cancel, type Clock, getErrorMessage } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import type { Logger } from '@das/platform';
import type { ResultStore } from '@das/store';

/** A key is revoked one round after the end of its node, whose executor needs up to 12 s to stop (ms). */
const roundMs = 15_000;
/** A temporary node that is silent for this time was killed (ms). */
const silentMs = 10 * reportEveryMs;

interface RetirementPorts {
  readonly bus: Pick<ServiceBus, 'connected'>;
  readonly clock: Clock;
  readonly log: Pick<Logger, 'warn'>;
  readonly store: Pick<ResultStore, 'retireNodes'>;
  revoke(this: void, keys: readonly string[]): Promise<unknown>;
}

/** Removes the temporary nodes that have ended, and revokes their keys, until the result is called. */
export function startRetirement({ bus, clock, log, store, revoke }: RetirementPorts): Cancel {
  let keys: string[] = [];
  let running: Promise<void> | undefined;
  // Silence counts only while the nodes could report. Otherwise an outage of the cluster would remove all of them.
  let healthyMs = 0;
  async function runRound(): Promise<void> {
    try {
      if (keys.length > 0) await revoke(keys);
      ({ keys } = await store.retireNodes({ revoked: keys, ...(healthyMs >= silentMs && { silentMs }) }));
      healthyMs = bus.connected ? healthyMs + roundMs : 0;
    } catch (error) {
      if (healthyMs > 0)
        log.warn({}, `temporary nodes that end keep their credential for now: ${getErrorMessage(error)}`);
      healthyMs = 0;
    }
  }
  return clock.callEvery(roundMs, () => void (running ??= runRound().finally(() => (running = undefined))));
}
