import { isIP } from 'node:net';
import { type Cancel, type Clock, formatAddress, getErrorMessage, toLocalHost } from '@das/kernel';
import { type Server, isPortFree } from '@das/embedded-servers';
import { type ClusterOptions, hasLoopbackFallback, loopback } from './cluster-options.js';
import { findBoundAddress, watchAddress } from './address-watch.js';
import type { NodeProcess } from './node-process.js';

interface Parts {
  readonly clock: Clock;
  readonly findGossipBind: (() => Promise<string | undefined>) | undefined;
  readonly nats: Server | undefined;
  /** Returns undefined unless the cluster is ready. */
  readonly getNodes: () => readonly NodeProcess[] | undefined;
  /** Opens the port for neighbours again, on the current address. */
  readonly reopenRelay: () => Promise<void> | undefined;
}

/**
 * Follows the address of this machine. While the address in `bind` is missing, the cluster works on loopback. If a host name or
 * a wildcard gets another address, the nodes restart. The user must change an IP address in `bind`.
 */
export class AddressFollower {
  /** Ends {@link follow}. */
  stop: Cancel = () => undefined;
  #isMissing = false;
  /** True if a node has started without the address. It needs a restart to listen there. */
  #hasLoopbackNodes = false;
  #restarts: Promise<unknown> = Promise.resolve();

  constructor(private readonly options: ClusterOptions) {}

  /** The address on which a server that starts now must listen. */
  get bind(): string | undefined {
    return this.#isMissing ? loopback : this.options.bind;
  }

  /** Call it before the first server starts. */
  async check(): Promise<void> {
    this.#isMissing = hasLoopbackFallback(this.options) && !(await isPortFree(0, this.options.bind));
  }

  /** Returns the settings of a node that starts now. With both addresses of the cluster's own NATS, it follows without a restart. */
  createNodeEnv(nats: Server | undefined): Record<string, string> {
    if (!hasLoopbackFallback(this.options)) return {};
    this.#hasLoopbackNodes ||= this.#isMissing;
    const other = this.#isMissing ? this.options.bind! : loopback;
    return { DAS_BIND: this.bind!, ...(nats && { DAS_NATS_FALLBACK_URL: `tls://${formatAddress(other, nats.port)}` }) };
  }

  /** Watches the address until {@link stop}. */
  follow(parts: Parts): void {
    const { bind } = this.options;
    const find = bind === undefined ? parts.findGossipBind : (used?: string) => findBoundAddress(bind, used);
    if (find === undefined) return;
    this.stop = watchAddress({
      clock: parts.clock,
      find,
      isMissing: this.#isMissing,
      onLost: (address) => this.#onLost(parts, address),
      onMoved: (address) => this.#onFound(parts, address, true),
      onReturned: (address) => this.#onFound(parts, address, false),
    });
  }

  #onLost(parts: Parts, address: string): void {
    const { bind, joined, note } = this.options;
    const step =
      bind !== undefined && isIP(bind) && toLocalHost(bind) === bind
        ? `if it does not return, run \`das down\`; \`das ${joined ? 'join' : 'up'}\` then names the next step`
        : 'the nodes wait for a new one';
    note?.(`this machine has lost its address ${address}; ${step}`);
    if (!hasLoopbackFallback(this.options) || this.#isMissing) return;
    this.#isMissing = true;
    this.#restartNats(parts);
  }

  /** Returns false while the cluster is not ready. */
  #onFound(parts: Parts, address: string, isNew: boolean): boolean {
    const { bind, note } = this.options;
    const nodes = parts.getNodes();
    if (nodes === undefined) return false;
    const movesBroker = this.#isMissing || (isNew && bind !== undefined && !isIP(bind));
    const restartsNodes = isNew || this.#hasLoopbackNodes;
    this.#isMissing = this.#hasLoopbackNodes = false;
    if (movesBroker) this.#restartNats(parts);
    if (!restartsNodes) return true;
    note?.(`this machine has the new address ${address}, so its nodes restart`);
    for (const node of nodes) node.requestRestart();
    if (movesBroker) parts.reopenRelay()?.catch((thrown: unknown) => note?.(getErrorMessage(thrown)));
    return true;
  }

  /** After a failure, the watch of the server tries again. */
  #restartNats({ nats }: Parts): void {
    this.#restarts = this.#restarts.then(() => nats?.restart()).catch(() => undefined);
  }
}
