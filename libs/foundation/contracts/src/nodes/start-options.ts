import { z } from 'zod';

export type StartCommand = 'up' | 'join';

/** An option of `das up` or `das join`. Its flag is its name with hyphens. */
export interface StartOption {
  /** Placeholder of the value. An option without one is a switch. */
  readonly value?: string;
  /** One text for both commands, or a text for each command that has the option. An empty text hides it. */
  readonly help: string | { readonly [Command in StartCommand]?: string };
  /**
   * How long the value applies: to this `call` of the command, to the `run` of the nodes, also in the background, or to all later starts
   * in the `home`. An option with a `variable` becomes this setting of the nodes, which the home saves like all settings.
   */
  readonly scope: 'call' | 'run' | 'home' | { readonly variable: string; readonly ifSet?: string };
  /** The option can be repeated. Its variable separates the values by commas. */
  readonly isList?: true;
  readonly choices?: readonly string[];
  readonly conflicts?: readonly string[];
}

const describeAllow = (flags: string): string =>
  `permit ${flags} of jobs below this folder (default: nothing, but a cluster on loopback permits what you can access)`;

/** All options, in the order of the help. The flags, their types, the saved file and the start in the background follow from this table. */
const startOptions = {
  detach: { scope: 'call', help: 'run in the background, until `das down`' },
  slots: {
    value: 'n',
    scope: { variable: 'DAS_SLOTS' },
    help: 'number of items that each node runs at the same time (default: one for each core)',
  },
  bind: {
    value: 'addr',
    scope: 'home',
    help: {
      up: 'address for REST and NATS; other machines can connect unless it is a loopback address (default: 127.0.0.1)',
      join: 'address for gossip and, on a control node, for REST (default for REST: 127.0.0.1)',
    },
  },
  nodes: {
    value: 'n',
    scope: 'home',
    help: { up: 'number of nodes, 1 to 64; they divide the cores and GPUs of this machine (default: 1)' },
  },
  name: {
    value: 'name',
    scope: 'home',
    help: {
      join: 'name of the node (default: the previous name, or the host name; with a suffix if another node has it)',
    },
  },
  invitationFile: {
    value: 'file',
    scope: 'call',
    help: { join: 'file that contains the invitation; it keeps the invitation out of process lists' },
  },
  gpuIds: {
    value: 'list',
    scope: { variable: 'DAS_GPUS' },
    help: 'GPUs for jobs, such as 0,1 or none (default: CUDA_VISIBLE_DEVICES, or all that nvidia-smi lists)',
  },
  env: {
    value: 'name',
    isList: true,
    scope: { variable: 'DAS_SCRIPT_ENV' },
    help: 'variable of your shell that all jobs on this machine get',
  },
  allowRead: { value: 'dir', isList: true, scope: { variable: 'DAS_ALLOW_READ' }, help: describeAllow('--read') },
  allowWrite: {
    value: 'dir',
    isList: true,
    scope: { variable: 'DAS_ALLOW_WRITE' },
    help: describeAllow('--read and --write'),
  },
  idleExit: {
    value: 'duration',
    scope: 'run',
    help: { join: 'stop after this time without work, such as 5m (default: never)' },
  },
  timeLimit: {
    value: 'duration',
    scope: 'run',
    help: { join: 'stop before this time has passed (default: the end of the Slurm job, or never)' },
  },
  drainTime: {
    value: 'duration',
    scope: 'run',
    help: {
      join: 'start no work in this last part of the time limit; choose the duration of your longest item (default: a tenth of the limit)',
    },
  },
  port: {
    value: 'port',
    scope: 'run',
    help: {
      up: 'REST port of the first node; the other nodes use the next ports (default: the previous ports, or free ports)',
      join: 'REST port of a control node (default: the previous port, or a free port)',
    },
  },
  natsPort: { value: 'port', scope: 'run', help: { up: 'port of NATS (default: the previous port, or a free port)' } },
  tlsName: {
    value: 'name',
    isList: true,
    scope: { variable: 'DAS_TLS_NAMES' },
    help: 'further host name or address for the certificates of the nodes',
  },
  outboundOnly: {
    scope: { variable: 'DAS_GOSSIP_NETWORK', ifSet: 'bus' },
    help: { join: 'for a machine behind NAT or a firewall: other nodes never connect to it' },
  },
  via: {
    value: 'neighbours',
    scope: 'home',
    help: {
      join: 'reach the cluster only through these machines: host:port of their --relay-port, separated by commas',
    },
  },
  relayPort: {
    value: 'port',
    scope: 'home',
    help: 'let other machines reach the cluster through this port, with `das join --via`; it is open on --bind, or on all addresses',
  },
  replicas: {
    value: 'n',
    scope: 'call',
    choices: ['3'],
    help: {
      up: 'make this the first of three server machines, of which any one may fail; needs --bind, and stays in force for this home',
    },
  },
  server: {
    scope: 'call',
    conflicts: ['idleExit', 'timeLimit', 'drainTime'],
    help: { join: 'become one of the three server machines of `das up --replicas 3`' },
  },
  split: { scope: { variable: 'DAS_NODE_PROCESSES', ifSet: 'split' }, help: 'run each service in its own process' },
  reset: {
    scope: 'call',
    help: 'forget the options and the DAS_… and OTEL_… settings of the last start (default: use them again)',
  },
  /** Marks the background process that `--detach` or systemd starts. */
  supervised: { scope: 'call', help: '' },
  /** Marks a cluster that another command has started because none was running. */
  stopWhenIdle: { scope: 'call', help: { up: '' } },
} as const satisfies Record<string, StartOption>;

type Table = typeof startOptions;
type Name = keyof Table;
type Value<Option> = Option extends { isList: true }
  ? readonly string[]
  : Option extends { value: string }
    ? string
    : boolean;
type SavedName = { [One in Name]: Table[One]['scope'] extends 'home' ? One : never }[Name];

/** The values of the options, as the user has typed them. */
export type StartValues = { readonly [One in Name]?: Value<Table[One]> | undefined };
export type StartField = StartOption & { readonly name: Name; readonly flag: string };

export const startFields: readonly StartField[] = Object.entries(startOptions).map(([name, option]) => ({
  ...option,
  name: name as Name,
  flag: `--${name.replace(/[A-Z]/g, '-$&').toLowerCase()}`,
}));

/** Returns the help of an option, or undefined if the command does not have it. */
export const findStartHelp = ({ help }: StartOption, command: StartCommand): string | undefined =>
  typeof help === 'string' ? help : help[command];

const savedShape = Object.fromEntries(
  startFields.flatMap(({ name, scope }) => (scope === 'home' ? [[name, z.string()]] : [])),
);

/** The options that a home saves. Parsing drops all others. */
export const savedOptionsSchema = z.object(savedShape as Record<SavedName, z.ZodString>).partial();
