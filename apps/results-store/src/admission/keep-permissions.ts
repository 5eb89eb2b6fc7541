import { type Cancel, getErrorMessage } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import type { Logger } from '@das/platform';

interface PermissionPorts {
  readonly bus: Pick<ServiceBus, 'connected' | 'onConnection'>;
  readonly log: Pick<Logger, 'info' | 'warn'>;
  /** Returns false if no permission was missing. */
  addPermissions(this: void): Promise<boolean>;
}

/**
 * Makes NATS permit the messages of this version, until the result is called. NATS keeps running during an upgrade, and so does the old
 * supervisor, which would start it again with the old permissions. So each new connection needs the check too.
 */
export function keepPermissions({ bus, log, addPermissions }: PermissionPorts): Cancel {
  async function check(): Promise<void> {
    try {
      if (await addPermissions()) log.info({}, 'NATS now permits the messages of this version');
    } catch (error) {
      if (!bus.connected) return;
      const next = 'if new functions fail with BUS_FORBIDDEN, run `das cluster restart` on this machine';
      log.warn({}, `the permissions of NATS could not be checked: ${getErrorMessage(error)}; ${next}`);
    }
  }
  void check();
  return bus.onConnection((connected) => void (connected && check()));
}
