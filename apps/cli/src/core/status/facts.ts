import type { LocalReport, MissingServices, Survival, Annotated } from '@das/contracts';

/** `refused`: the machine runs, but nothing listens. `silent`: the machine is off, or the network is cut. `unknown`: its name has no address. */
export type Reachability = 'open' | 'refused' | 'silent' | 'unknown';

/** The result of an attempt to connect. `name` is an address, or the name and the address of a machine. */
export interface Probe {
  readonly name: string;
  readonly reach: Reachability;
}

/** A node of this machine. `fault` is the reason why its last start has failed. */
export interface LocalNode {
  readonly name: string;
  readonly isReady: boolean;
  readonly logFile: string;
  readonly fault?: string | undefined;
  readonly report?: LocalReport | undefined;
}

/** The facts that this machine knows without the API. */
export interface MachineFacts {
  readonly home: string;
  /** `das`, with `--home` if the user has named the home. */
  readonly das: string;
  readonly role: 'first' | 'server' | 'control' | 'worker';
  readonly phase: 'stopped' | 'starting' | 'waiting' | 'ready' | 'stopping';
  readonly refusal?: { readonly cause: string; readonly next: string } | undefined;
  readonly isDiskFull: boolean;
  readonly nodes: readonly LocalNode[];
  /** The supervisor's own servers that do not run. */
  readonly downServers: readonly { readonly name: string; readonly logFile: string }[];
  /** The brokers of a machine that has joined. It is empty behind a relay. */
  readonly brokers: readonly Probe[];
  /** Only on a running server machine. */
  readonly servers?:
    | { readonly others: readonly Probe[]; readonly hasMajority: boolean; readonly primary: string | undefined }
    | undefined;
}

/** The facts that the API of the cluster has revealed. */
export interface ClusterFacts extends Annotated {
  /** The addresses of the API, if none of them replies. */
  readonly unreachable?: readonly Probe[] | undefined;
  /** The reply of `/health/services`. Undefined if that request has failed. */
  readonly services?: MissingServices | undefined;
  readonly survival?: Survival | undefined;
}

/** A cause and its remedy. A `fault` stops the jobs of this machine or of the cluster. */
export interface Diagnosis {
  readonly level: 'fault' | 'warning';
  readonly code:
    | 'disk'
    | 'refused'
    | 'stopped'
    | 'starting'
    | 'server'
    | 'majority'
    | 'primary'
    | 'standby'
    | 'node'
    | 'unreachable'
    | 'bus'
    | 'service'
    | 'store'
    | 'leader';
  readonly cause: string;
  readonly next: string;
}
