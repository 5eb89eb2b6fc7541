import { limits } from '@das/contracts';
import type { Clock } from '@das/kernel';

/** Maximum number of warnings published per second. Further warnings are only in the log of the service. */
const publishedPerSecondMax = 10;

/**
 * Publishes the warnings and errors of a service to the cluster (`telemetry.log`), up to a maximum rate, while the service is connected.
 */
export class WarningPublisher {
  #publish: ((level: 'warn' | 'error', message: string) => void) | undefined;
  #clock: Clock | undefined;
  #second = 0;
  #passed = 0;

  open(clock: Clock, publish: (level: 'warn' | 'error', message: string) => void): void {
    this.#clock = clock;
    this.#publish = publish;
  }

  pass(level: 'warn' | 'error', message: string): void {
    if (this.#publish === undefined || this.#clock === undefined) return;
    const second = Math.floor(this.#clock.monotonic() / 1000);
    if (second !== this.#second) this.#passed = 0;
    this.#second = second;
    this.#passed += 1;
    if (this.#passed <= publishedPerSecondMax) this.#publish(level, message.slice(0, limits.messageChars));
  }
}
