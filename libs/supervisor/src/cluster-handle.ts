import type { CredentialError } from '@das/platform/basics';
import type { NodeHandle } from './node-process.js';
import type { Server } from './server-watch.js';

/** A cluster of nodes on this machine, including the servers that the cluster started. */
export interface Cluster {
  readonly home: string;
  readonly token: string;
  readonly tokenFile: string;
  readonly nodes: readonly NodeHandle[];
  /** REST base URLs of the nodes, in the order of {@link nodes}. */
  readonly urls: readonly string[];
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
  /** Stops the nodes, then NATS, then Postgres. Can be called more than once. */
  stop(): Promise<void>;
}
