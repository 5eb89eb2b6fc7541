import {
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

/** Time without a file service after which the node returns its part (ms). */
const serviceWaitMs = 60_000;
/** Pause before a request is repeated, and interval at which a waiting request checks its relay and its signal (ms). */
const pauseMs = 100;
/** Maximum number of jobs whose relay this node follows. An ended job causes no messages, so only the oldest entries are removed. */
const routesMax = 256;

/** The relay of a job, and the monotonic time at which it last announced the file service. */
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
    private readonly bus: Pick<ServiceBus, 'node' | 'request' | 'subscribe'>,
    private readonly clock: Clock,
    private readonly createId: () => string,
  ) {}

  /**
   * Returns the reply of the file service. Repeats the request until one arrives.
   * @throws NodeIncompatibleError FILES_UNAVAILABLE after 60 s without a service; StoppedError if `signal` is aborted or the attempt is not
   * live; Fault PAYLOAD_TOO_LARGE.
   */
  async ask(spec: JobSpec, ref: AttemptRef, request: FileRequest, signal: AbortSignal): Promise<FileReply> {
    // The caller can pass a whole assignment, whose items must not travel with each request.
    const attempt = { job: ref.job, generation: ref.generation, part: ref.part, attempt: ref.attempt };
    const body = { id: this.createId(), node: this.bus.node, attempt, request };
    const askedAt = this.clock.monotonic();
    while (!signal.aborted) {
      const route = this.#findRoute(spec);
      if (this.clock.monotonic() - Math.max(askedAt, route.heardAt) >= serviceWaitMs) throw createAwayError(spec);
      const result = await this.#send(route, body, signal);
      if (result?.outcome === 'answered') return result.reply;
      if (result?.outcome === 'staleAttempt') break;
      if (result !== undefined) await sleep(this.clock, pauseMs);
    }
    throw new StoppedError();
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

const createAwayError = ({ job }: JobSpec): NodeIncompatibleError =>
  new NodeIncompatibleError(
    'FILES_UNAVAILABLE',
    `the machine of the submitter has not answered for ${serviceWaitMs / 1_000} s`,
    `on that machine, run: das results ${job}`,
  );
