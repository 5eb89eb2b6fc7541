import { Fault, type Operation } from '@das/contracts';
import { type ServiceBus, isUnanswered } from '@das/messaging';

const timeoutMs = 10_000;

/** Sends a request to a node with the authority. @throws Fault AUTHORITY_UNAVAILABLE if none replies; the fault of that node. */
export async function askAuthority<Q, R>(bus: ServiceBus, operation: Operation<Q, R>, request: Q): Promise<R> {
  try {
    return (await bus.request(operation, request, { timeoutMs })).body;
  } catch (thrown) {
    if (!isUnanswered(thrown)) throw thrown;
    throw new Fault('AUTHORITY_UNAVAILABLE', 'no node with the authority of the cluster replies', {
      hint: 'run das up on the first machine or on another server machine, and repeat the command',
    });
  }
}
