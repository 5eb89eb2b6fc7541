import { electionCall, electionOk, raftMessage } from '@das/contracts';
import type { AddressedMessage } from '@das/election';
import type { NodeId } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';

/** Publishes a strategy's message to one node. */
export function sendToNode(bus: ServiceBus, to: NodeId, message: AddressedMessage): void {
  switch (message.kind) {
    case 'election': {
      const { from, round, yields, preempt } = message;
      return bus.publish(electionCall, { from, round, yields, preempt }, { node: to });
    }
    case 'ok': {
      const { from, round, leader } = message;
      return bus.publish(electionOk, { from, round, leader }, { node: to });
    }
    default: {
      const { from, voters, list, ...content } = message;
      return bus.publish(raftMessage, { from, to, voters, list: list && [...list], message: content }, { node: to });
    }
  }
}
