import { Fault } from '@das/contracts';
import type { BusMessage, MessageBus } from '../../ports/message-bus.js';

/** The server of a contract test: connections to it, and functions to stop and start it. */
export interface BusHarness {
  connect(): Promise<MessageBus>;
  stopServer(): Promise<void>;
  startServer(): Promise<void>;
}

/** Returns the server of the current test. The connections to it are closed after each test. */
export type Bench = () => BusHarness;

export const bytes = (text: string): Uint8Array => Buffer.from(text);
export const decodePayload = (message: BusMessage): string => Buffer.from(message.payload).toString();
export const message = (subject: string, text: string, envelope: BusMessage['envelope'] = {}): BusMessage => ({
  subject,
  envelope,
  payload: bytes(text),
});
export const getFaultCode = (call: Promise<unknown>): Promise<string> =>
  call.then(
    () => 'no fault',
    (error: unknown) => (error instanceof Fault ? error.code : `not a Fault: ${String(error)}`),
  );

/** Collects the messages of a subscription. `until(n)` resolves when n messages have arrived. */
export function collector() {
  const got: BusMessage[] = [];
  let notify: () => void = () => undefined;
  return {
    got,
    handler: async (received: BusMessage) => {
      got.push(received);
      notify();
      return undefined;
    },
    until: async (count: number) => {
      while (got.length < count) await new Promise<void>((resolve) => (notify = resolve));
      return got;
    },
  };
}

/** Records the connection changes of a bus. Each call of `next` resolves with the next change: true if the bus is connected. */
export function changes(bus: MessageBus): { next(): Promise<boolean> } {
  const seen: boolean[] = [];
  let notify: () => void = () => undefined;
  bus.onConnection((up) => {
    seen.push(up);
    notify();
  });
  return {
    next: async () => {
      while (seen.length === 0) await new Promise<void>((resolve) => (notify = resolve));
      return seen.shift() === true;
    },
  };
}
