import { type Operation, insertNode } from '@das/contracts';
import type { MessageBus } from './ports/message-bus.js';

/**
 * Returns a bus that receives the requests of the `urgent` operations on the connection `reserved`, and does everything else on `main`. A
 * connection delivers its messages in order, so these requests would otherwise wait behind all others of an overloaded service.
 */
export function createPriorityBus(
  main: MessageBus,
  reserved: MessageBus,
  urgent: readonly Operation<unknown, unknown>[],
  node: string,
): MessageBus {
  const subjects = urgent.flatMap(({ subject, near = subject }) => [subject, near]);
  const isUrgent = (filter: string): boolean =>
    subjects.some((subject) => filter.startsWith(`${insertNode(subject, node)}.`));
  return {
    get connected() {
      return main.connected;
    },
    get servers() {
      return main.servers;
    },
    onConnection: (listener) => main.onConnection(listener),
    flush: () => main.flush(),
    publish: (message) => main.publish(message),
    request: (message, options) => main.request(message, options),
    subscribe: (filter, options, handler) => (isUrgent(filter) ? reserved : main).subscribe(filter, options, handler),
    close: async () => {
      await reserved.close();
      await main.close();
    },
  };
}
