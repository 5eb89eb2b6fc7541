import { limits, type BodyOf, serviceLog } from '@das/contracts';
import type { Clock } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';

/** Maximum number of warnings published per second. Further warnings are only in the log of the service. */
const publishedPerSecondMax = 10;

/**
 * Publishes the warnings and errors of a service to the cluster (`telemetry.log`), up to a maximum rate, while the service is connected.
 */
export class WarningPublisher {
  /** Set when the service has connected. Earlier warnings are not published. */
  bus: ServiceBus | undefined;
  #second = 0;
  #passed = 0;

  constructor(
    private readonly identity: Pick<BodyOf<typeof serviceLog>, 'node' | 'service'>,
    private readonly clock: Clock,
  ) {}

  pass(level: 'warn' | 'error', text: string): void {
    if (this.bus === undefined) return;
    const second = Math.floor(this.clock.monotonic() / 1000);
    if (second !== this.#second) this.#passed = 0;
    this.#second = second;
    this.#passed += 1;
    if (this.#passed > publishedPerSecondMax) return;
    const message = text.slice(0, limits.messageChars);
    this.bus.publish(serviceLog, { ...this.identity, level, message, at: this.clock.now() });
  }
}
