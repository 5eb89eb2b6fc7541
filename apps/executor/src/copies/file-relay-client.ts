import {
  type Assignment,
  type AttemptRef,
  type FileReply,
  type FileRequest,
  type JobSpec,
  type ReplyOf,
  type RequestOf,
  fileRelayLimits,
  filesServed,
  relayFileRequest,
} from '@das/contracts';
import type { Cancel, Clock, JobId, NodeId } from '@das/kernel';
import { type ServiceBus, listen } from '@das/messaging';
import { sleep } from '@das/platform/basics';
import { StoppedError, isTransient } from '@das/store-client';
import { NodeIncompatibleError } from '@das/workers';
import { RefusedError } from '../output/output.js';

/** Time without a file service after which the node returns its part (ms). */
const serviceWaitMs = 60_000;
/** The same time for a part that no node in place can take (ms). Its return would discard its work, and would help only other jobs. */
const finalWaitMs = 5 * 60_000;
/** Pause before a request is repeated, and interval at which a waiting request checks its relay and its signal (ms). */
const pauseMs = 100;
/** Maximum number of jobs whose relay this node follows. An ended job causes no messages, so only the oldest entries are removed. */
const routesMax = 256;

/** The relay of a job, and the monotonic time at which the file service was last heard. -Infinity: the service is known to be away. */
interface Route {
  node: NodeId;
  heardAt: number;
  readonly close: Cancel;
}

type Outcome = ReplyOf<typeof relayFileRequest>;

/** Sends requests to the file service of a job, through the API node at which that service polls. */
export class FileRelayClient {
  readonly #routes = new Map<JobId, Route>();

  constructor(
    private readonly bus: Pick<ServiceBus, 'node' | 'connected' | 'request' | 'subscribe'>,
    private readonly clock: Clock,
    private readonly createId: () => string,
  ) {}

  /**
   * Returns the reply of the file service. Repeats the request until one arrives.
   * @throws NodeIncompatibleError FILES_UNAVAILABLE if the service stays away; RefusedError if the attempt has ended or its part has moved;
   * StoppedError if `signal` is aborted; Fault PAYLOAD_TOO_LARGE.
   */
  async ask(
    spec: JobSpec,
    ref: AttemptRef & Pick<Assignment, 'copy'>,
    request: FileRequest,
    signal: AbortSignal,
  ): Promise<FileReply> {
    // The caller can pass a whole assignment, whose items must not travel with each request.
    const attempt = { job: ref.job, generation: ref.generation, part: ref.part, attempt: ref.attempt };
    const body = { id: this.createId(), node: this.bus.node, attempt, request };
    let askedAt = this.clock.monotonic();
    while (!signal.aborted) {
      const route = this.#findRoute(spec);
      // A node that is cut off knows nothing about the service, and could get no other work.
      if (!this.bus.connected) askedAt = this.clock.monotonic();
      this.#checkService(spec, route, askedAt, ref.copy === 'final');
      const result = await this.#send(route, body, signal);
      if (result?.outcome === 'answered') {
        route.heardAt = this.clock.monotonic();
        return result.reply;
      }
      if (result?.outcome === 'staleAttempt') throw new RefusedError(result.outcome);
      if (result !== undefined) await sleep(this.clock, pauseMs);
    }
    throw new StoppedError();
  }

  /** @throws NodeIncompatibleError FILES_UNAVAILABLE if a request has waited long enough. */
  #checkService({ job }: JobSpec, route: Route, askedAt: number, isFinal: boolean): void {
    const waitMs = isFinal && route.heardAt > -Infinity ? finalWaitMs : serviceWaitMs;
    if (this.clock.monotonic() - Math.max(askedAt, route.heardAt) < waitMs) return;
    route.heardAt = -Infinity;
    throw new NodeIncompatibleError(
      'FILES_UNAVAILABLE',
      `the machine of the submitter has not answered for ${waitMs / 1_000} s`,
      `on that machine, run: das results ${job}`,
    );
  }

  /** Returns undefined if the caller must not wait any longer. A relay that has lost its power never replies, but another one takes over. */
  async #send(route: Route, body: RequestOf<typeof relayFileRequest>, signal: AbortSignal) {
    const [{ node }, { repeatMs }] = [route, fileRelayLimits];
    const replied = this.bus.request(relayFileRequest, body, {
      node,
      timeoutMs: repeatMs,
      tryMs: repeatMs,
      once: true,
    });
    let stopWatch: Cancel | undefined;
    // Many requests share one signal, and Node.js warns of more than ten listeners.
    const abandoned = new Promise<undefined>((resolve) => {
      stopWatch = this.clock.callEvery(pauseMs, () => (route.node === node && !signal.aborted) || resolve(undefined));
    });
    try {
      return (await Promise.race([replied, abandoned]))?.body;
    } catch (error) {
      if (!isTransient(error)) throw error;
      return error.code === 'REQUEST_TIMEOUT' ? undefined : ({ outcome: 'again' } satisfies Outcome);
    } finally {
      stopWatch?.();
    }
  }

  /** A client usually stays with the node that has received its submission. */
  #findRoute({ job, contact }: JobSpec): Route {
    const onServed = ({ node }: { readonly node: NodeId }): void =>
      void Object.assign(route, { node, heardAt: this.clock.monotonic() });
    const route: Route = this.#routes.get(job) ?? {
      node: contact,
      heardAt: -Infinity,
      close: listen(this.bus, filesServed, onServed, { key: job }),
    };
    this.#routes.delete(job);
    this.#routes.set(job, route);
    for (const [oldest, { close }] of this.#routes) {
      if (this.#routes.size <= routesMax) break;
      this.#routes.delete(oldest);
      close();
    }
    return route;
  }
}
