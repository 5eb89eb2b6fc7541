import { type Operation, insertNode } from '@das/contracts';

/** Time for which requests go to other nodes if the service on this node is not running (ms). */
const notRunningMs = 10_000;
/** Time for which requests go to other nodes if the service on this node does not reply, or has no database or object storage (ms). */
const unhealthyMs = 3_000;

/**
 * Codes of the faults that affect only the service on this node. The same service on another node may work. After such a fault, requests go
 * to other nodes for the given time (ms).
 */
const skipMs: ReadonlyMap<string, number> = new Map([
  ['SERVICE_UNAVAILABLE', notRunningMs],
  ['REQUEST_TIMEOUT', unhealthyMs],
  ['STORE_UNAVAILABLE', unhealthyMs],
  ['OBJECTS_UNAVAILABLE', unhealthyMs],
]);

/**
 * Sends requests to the service on the caller's own node first. So a node that loses its network affects only its own requests.
 * Otherwise, the NATS server would choose a node for each request. It notices a lost connection only after minutes, and could choose the
 * disconnected node until then.
 */
export class LocalFirstRouter {
  /**
   * For each area of operations, e.g. `store`: the time from which the service on this node gets requests again (monotonic ms). The map
   * stays small, because there are only a few areas.
   */
  readonly #notBefore = new Map<string, number>();

  /**
   * Returns the subject on which only the service on this node replies. Returns undefined if the operation has no such subject, or if
   * requests skip that service at the moment.
   */
  findSubject({ name, near }: Operation<unknown, unknown>, node: string, now: number): string | undefined {
    return near === undefined || now < (this.#notBefore.get(getArea(name)) ?? 0) ? undefined : insertNode(near, node);
  }

  /**
   * Handles a fault of the service on this node. If the same service on another node may succeed, returns true, and requests skip the
   * service on this node for some time.
   */
  skipAfterFault(name: string, code: string, now: number): boolean {
    const pauseMs = skipMs.get(code);
    if (pauseMs !== undefined) this.#notBefore.set(getArea(name), now + pauseMs);
    return pauseMs !== undefined;
  }
}

const getArea = (name: string): string => name.slice(0, name.indexOf('.'));
