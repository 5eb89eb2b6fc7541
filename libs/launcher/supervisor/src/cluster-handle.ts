import type { Duplex } from 'node:stream';
import type { CredentialError } from '@das/platform/basics';
import type { Target } from '@das/relay';
import type { Server } from '@das/embedded-servers';
import type { NodeHandle } from './node-process.js';

/** A cluster of nodes on this machine, including the servers that the cluster started. */
export interface Cluster {
  readonly home: string;
  readonly token: string;
  readonly tokenFile: string;
  readonly nodes: readonly NodeHandle[];
  /** REST base URLs of the nodes, in the order of {@link nodes}. With `bind`, their URLs on loopback come first. */
  readonly urls: readonly string[];
  /** URL of the broker for clients. In a loopback cluster, it accepts only the token. */
  readonly natsUrl: string;
  /** URL of the database. It contains the password, so never log it. Undefined for nodes that joined another cluster. */
  readonly databaseUrl: string | undefined;
  /** The servers that this cluster started. Undefined if the cluster uses an existing server. */
  readonly nats: Server | undefined;
  readonly postgres: Server | undefined;
  /** Resolves if the cluster has removed a node of this machine, or has replaced this server machine. The caller must then stop. */
  readonly refusal: Promise<CredentialError>;
  /** @throws RangeError if this cluster has no node of this name. */
  getNode(name: string): NodeHandle;
  /** Opens a raw connection to the broker, or to an API that accepts TLS. It grants no right. Rejects if no server accepts it in 5 s. */
  openTunnel(target: Target): Promise<Duplex>;
  /** Stops the nodes, then the servers. With `interrupt`, running items with effects may finish until that signal. Can be called again. */
  stop(interrupt?: AbortSignal): Promise<void>;
}

/** The caller aborted the start. All processes are stopped. */
export class StartAbortedError extends Error {
  constructor() {
    super('the start was interrupted, and all processes are stopped');
    this.name = 'StartAbortedError';
  }
}
