import {
  type ValueType,
  defineAmount,
  defineChoice,
  none,
  optionalUrl,
  priorities,
  toggle,
  voters,
} from './value-types.js';

/** A setting that has one value for the whole cluster. The database stores its text. */
export interface Policy {
  readonly type: ValueType<unknown>;
  readonly defaultText: string;
  readonly help: string;
  /** The API and the logs never show the value. */
  readonly isSecret?: boolean;
  /** A change takes effect at the next start of the cluster. */
  readonly needsRestart?: boolean;
}

/** All policies. `das config`, the API, DAS_INITIAL_CONFIG and the reference follow from this table. */
export const policies = {
  'job-retention': {
    type: defineAmount('duration', '1m', '3650d'),
    defaultText: '7d',
    help: 'time after which ended jobs are deleted with their input and results',
  },
  'objects-size': {
    type: defineAmount('size', '128M', '1024T'),
    defaultText: '10G',
    help: 'maximum size of all objects, if they are stored in Postgres',
  },
  sandbox: {
    type: toggle,
    defaultText: 'off',
    help: 'whether jobs of das and of the Python client run in a sandbox, unless they choose otherwise',
  },
  'alert-webhook': {
    type: optionalUrl,
    defaultText: none,
    help: 'URL that receives alerts as JSON; it may contain a user and a password',
    isSecret: true,
  },
  'alert-wait': {
    type: defineAmount('duration', '5s', '7d'),
    defaultText: '5m',
    help: 'time for which a job may wait for no good reason, or a handler of ended jobs may run, before an alert begins',
  },
  election: {
    type: defineChoice('bully', 'raft', 'lease'),
    defaultText: 'bully',
    help: 'strategy that chooses the leader: by rank, by a majority of voters, or by a lease',
    needsRestart: true,
  },
  'election-priority': {
    type: priorities,
    defaultText: none,
    help: 'ranks of nodes as leader; the highest wins, and other nodes have 0',
    needsRestart: true,
  },
  'election-preempt': {
    type: toggle,
    defaultText: 'on',
    help: 'with bully: whether a node of higher rank takes over from a healthy leader',
    needsRestart: true,
  },
  'election-voters': {
    type: voters,
    defaultText: none,
    help: 'with raft: the nodes that vote; use an odd number',
    needsRestart: true,
  },
} satisfies Record<string, Policy>;

export type PolicyName = keyof typeof policies;
export const policyNames = Object.keys(policies) as PolicyName[];
