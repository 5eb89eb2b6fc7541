import type { ByServer, HomeRecord } from '@das/cluster-home';
import type { CredentialError, Env } from '@das/platform/basics';
import type { WatchOptions, WatchedServer } from '@das/embedded-servers';
import type { ClusterOptions } from '../cluster-options.js';
import type { AddressFollower } from '../follow-address.js';
import type { JoinedNode } from '../joined/joined-node.js';
import type { Component } from '../lifecycle.js';
import type { TokenAuthProxy } from './token-auth-proxy.js';

/** All that the components of a machine share. The token and the record are known when the first server starts. */
export interface MachineContext {
  readonly options: ClusterOptions;
  readonly home: string;
  readonly watch: WatchOptions;
  readonly address: AddressFollower;
  readonly getToken: () => string;
  readonly getRecord: () => HomeRecord;
  /** Reports that the start waits for other machines. */
  readonly onWaiting: () => void;
}

/** The NATS server that a cluster has started. */
export interface OwnBroker {
  readonly server: WatchedServer;
  /** Only a loopback cluster has one. */
  readonly front?: TokenAuthProxy;
  /** The ports that the next start should use. */
  readonly ports: Pick<HomeRecord, 'natsPort' | 'brokerPort'>;
}

/** The way of the nodes to the message bus. */
export interface Broker extends Component {
  readonly url: string;
  /** Further servers that the broker has announced. */
  readonly fallbackUrl?: string | undefined;
  /** Undefined unless this machine runs the broker. */
  readonly own?: OwnBroker | undefined;
  /** Receives the servers that a node has learned from the broker. */
  recordServers?(addresses: unknown): void;
}

/** The way of the nodes to the database. */
export interface Database {
  /** Undefined if the nodes use the results-stores of other machines. */
  readonly url: string | undefined;
  readonly servers?: ByServer<WatchedServer> | undefined;
}

/** The difference between a private cluster, a joined node and a server machine: the things that must run before their nodes. */
export interface Machine {
  /** In the order of their start. */
  readonly components: readonly Component[];
  readonly broker: Broker;
  readonly database: Database;
  /** The start of the database, if it is in the background. The nodes load their code until it resolves. */
  readonly databaseStart?: Promise<void> | undefined;
  /** Further variables of a node that starts now. */
  readonly nodeEnv?: Env | undefined;
  /** The machine keeps running while its nodes cannot start. */
  readonly waitsForNodes?: boolean;
  /** Resolves if the cluster has replaced this machine. */
  readonly refusal?: Promise<CredentialError> | undefined;
  readonly joined?: JoinedNode;
}
