import { Fault } from '@das/contracts';

/** No reply arrived in time. It is unknown whether the receiver processed the request. */
export const createTimeoutFault = (subject: string, timeoutMs: number): Fault =>
  new Fault('REQUEST_TIMEOUT', `no reply on ${subject} within ${Math.round(timeoutMs)} ms`, {
    hint: 'the receiver is busy or suspended, and may have processed the request',
  });

/** No subscriber received the request. */
export const createNoResponderFault = (subject: string): Fault =>
  new Fault('SERVICE_UNAVAILABLE', `no service responds on ${subject}`, {
    hint: 'the service is not running or still starting',
  });

/** The server has refused the message, because the credential does not permit its subject. */
export const createForbiddenFault = (subject: string): Fault =>
  new Fault('BUS_FORBIDDEN', `the credential does not permit requests on ${subject}`, {
    hint: 'the subject must end in the name of the credential; `das nodes` shows the role of a node',
  });

/** The message was not sent, or its reply was lost. */
export const createBusUnavailableFault = (reason: string): Fault =>
  new Fault('BUS_UNAVAILABLE', `the message bus cannot be reached: ${reason}`, {
    hint: 'the service reconnects automatically when the server is available',
  });

/** Returns whether a request has failed because no service received it, or none replied in time. A failure of the bus does not count. */
export const isUnanswered = (thrown: unknown): boolean =>
  thrown instanceof Fault && ['SERVICE_UNAVAILABLE', 'REQUEST_TIMEOUT'].includes(thrown.code);
