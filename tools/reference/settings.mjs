// Generates docs/reference/settings.md from the schemas of the services.
import { z } from 'zod';
import { apiConfig } from '../../apps/job-splitter/dist/shared/config.js';
import { policies, startFields } from '../../libs/foundation/contracts/dist/index.js';
import { commonConfig, secretSettings, textSetting } from '../../libs/foundation/platform/dist/index.js';
import { formatValues } from './fields.mjs';
import { formatFacts, formatSentence, joinBlocks } from './markdown.mjs';

const load = async (path, name) => (await import(`../../apps/${path}.js`))[name];

/** The settings that only the command line reads. */
const clientConfig = z.object({
  DAS_URL: textSetting(
    'Nodes that `das` connects to: base URLs, separated by commas. `--url` has priority. Default: the local cluster in DAS_HOME, otherwise the login.',
  ).meta({ topic: 'client', isSaved: false }),
  DAS_CA_FILE: textSetting(
    "File with the certificate of the cluster's CA, such as a copy of `ca.crt` from its home. Clients then trust only this CA. The pin of a token takes precedence.",
  ).meta({ topic: 'client' }),
  DAS_PG_BIN: textSetting(
    'Folder with `initdb` and `postgres` for `das up`, which converts a home of another major version. Default: the version of the home, or else the newest version, in `/usr/lib/postgresql`, then `PATH`, then the downloads of `das` and Homebrew.',
  ).meta({ topic: 'storage', isPath: true }),
  DAS_PROGRAMS_DIR: textSetting(
    'Folder for the programs that `das` downloads, such as Postgres and NATS. Default: `~/.local/share/das/programs`, or `/opt/das-programs` for root.',
  ).meta({ topic: 'install', isPath: true }),
  DAS_CONDA_MIRROR: textSetting('URL of a mirror of conda-forge, from which `das` downloads missing programs.').meta({
    topic: 'install',
    isSaved: false,
  }),
  DAS_DEBIAN_MIRROR: textSetting('URL of a mirror of Debian, from which `das` downloads missing programs.').meta({
    topic: 'install',
    isSaved: false,
  }),
  DAS_SEND_VARIABLES: textSetting(
    'The decision for each environment variable that has none. `all`: other machines get it. `none`: all items run without it. Default: `das` asks on a terminal, and otherwise keeps the job on your machine.',
  ).meta({ topic: 'client', isSaved: false }),
  DAS_SSH_FOLDER: textSetting(
    'Folder for the files of `das` on an SSH host. `das` remembers it for the hosts that the command names. Default: a folder in `~/.cache`.',
  ).meta({ topic: 'install', isSaved: false }),
  DAS_SSH_SETUP: textSetting(
    'A line that the shell of an SSH host runs first, such as `conda activate ml`. `das` remembers it for the hosts that the command names.',
  ).meta({ topic: 'install', isSaved: false }),
  DAS_SSH_IDLE_MS: textSetting('Time for which an idle host waits for a new connection.').meta({ isSaved: false }),
  DAS_PRINT_LOG: textSetting(
    'With `on`, `das join` also prints the log of its node on the standard output, where Docker and Kubernetes collect it. Default: `off`.',
  ).meta({ isSaved: false }),
  DAS_SERVER_BIN: textSetting('The only folder in which `das` looks for the programs of a server machine.').meta({
    isPath: true,
  }),
});

const schemas = [
  commonConfig,
  await load('node/dist/config', 'nodeConfig'),
  await load('results-store/dist/config', 'storeConfig'),
  apiConfig,
  await load('job-splitter/dist/grpc/grpc.config', 'grpcConfig'),
  await load('job-splitter/dist/leader/leader.config', 'leaderConfig'),
  await load('executor/dist/config', 'executorConfig'),
  await load('../extensions/workspace/workspace-executor/dist/config', 'workspaceConfig'),
  await load('membership/dist/config', 'membershipConfig'),
  await load('election/dist/config', 'electionConfig'),
  await load('telemetry/dist/config', 'telemetryConfig'),
  clientConfig,
];

/** The heading of each topic. Those that most people need come first. */
const headings = {
  client: 'Finding the cluster',
  machine: 'Resources for jobs',
  sandbox: 'The sandbox',
  storage: 'Database and files',
  watch: 'Logs, metrics and traces',
  network: 'Network',
  broker: 'Your own broker',
  install: 'Downloads and SSH hosts',
};

/** Settings without a topic that an operator may still need, each with the situation that calls for it. They are no stable interface. */
const advancedSettings = {
  DAS_HEARTBEAT_TIMEOUT_MS:
    'Raise it on the control nodes if busy machines are considered lost although they still run.',
  DAS_ELECTION_TIMEOUT_MS: 'Set it on the control nodes if the leader changes often although no node has failed.',
  DAS_SPOOL_BYTES_MAX: 'Raise it if nodes should keep working through a longer outage of the database.',
  DAS_OUTPUT_BUFFER_BYTES_MAX: 'Raise it if the alert `OUTPUT_WAITS` names it.',
  DAS_DATABASE_POOL: 'Lower it if your Postgres server permits only a few connections.',
  DAS_CONNECT_TIMEOUT_MS:
    'Set it if the broker or Postgres may start later than the node. It applies to both connections.',
  DAS_HEALTH_PORT: 'Set it to give a worker a health check, because a worker has no REST API.',
  DAS_BIND: 'Set it for a node in a container, in place of the option `--bind`.',
  DAS_REST_URL:
    'Set it if clients reach the node at another address than its own, for example through a forwarded port.',
  DAS_GOSSIP_BIND: 'Set it if gossip should use another network interface than the API.',
  DAS_GOSSIP_ADVERTISE: 'Set it if other nodes reach the gossip port through a forwarded port.',
  DAS_AUTOSCALED: 'Set it if you add workers with an autoscaler of your own. The Helm chart sets it for KEDA.',
  DAS_SCRIPT_WRITE_PATHS: 'Set it if all sandbox jobs on a node need the same writable directory, such as a cache.',
  DAS_TRACE_DETAILS: 'Set it to investigate the cluster itself, and not a script.',
  DAS_SERVER_BIN: 'Set it if Patroni, etcd and nats-server are in a folder of your choice.',
};

/** All settings with their marks. If several services read a setting, the first declaration counts. */
const settings = schemas
  .flatMap((schema) => Object.entries(z.toJSONSchema(schema, { io: 'input', unrepresentable: 'any' }).properties))
  .filter(([name], index, all) => all.findIndex(([other]) => other === name) === index);

function formatSetting([name, field]) {
  // Some default values depend on the machine. Their descriptions contain `Default: …`, so the value of this machine is omitted.
  const hasDefault =
    typeof field.default !== 'object' && (field.default ?? '') !== '' && !/\bDefault: /.test(field.description);
  return [
    `### \`${name}\``,
    formatSentence(field.description),
    formatFacts({ Default: hasDefault ? `\`${field.default}\`` : undefined, Values: formatValues(field) }),
  ];
}

const sections = Object.entries(headings).map(([topic, heading]) => [
  `## ${heading}`,
  settings.filter(([, field]) => field.topic === topic).map(formatSetting),
]);

const findSetting = (name) => settings.find(([other]) => other === name);

/** The other settings that an option of `das up` or `das join` sets. A node in a container has no options, so it needs the setting. */
const optionSettings = startFields
  .filter(({ scope }) => typeof scope === 'object' && findSetting(scope.variable)[1].topic === undefined)
  .map(({ flag, scope }) => [scope.variable, `Set it for a node in a container, in place of the option \`${flag}\`.`]);

const advancedSections = [...Object.entries(advancedSettings), ...optionSettings].map(([name, situation]) => [
  formatSetting(findSetting(name)),
  situation,
]);

const policySections = Object.entries(policies).map(([name, { type, defaultText, help, needsRestart }]) => [
  `### \`${name}\``,
  formatSentence(help),
  formatFacts({
    Default: `\`${defaultText}\``,
    Values: type.expected,
    'Takes effect': needsRestart ? 'at the next start of the cluster' : undefined,
  }),
]);

const page = `# Settings

Most clusters need no setting from this page, because the [options of \`das up\`](cli.md#das-up) cover the usual cases. There are two kinds of settings:

- An **environment variable** applies to the nodes of one machine. Set it when you start them, as in \`DAS_LOG_LEVEL=debug das up\` or
  \`DAS_LOG_LEVEL=debug das join\`. To change it, run \`das down\` first.
- A [**policy**](#policies) applies to the whole cluster. Set it while the cluster runs, as in \`das config set job-retention 30d\`.

The environment variables \`DAS_…\` and \`OTEL_…\` are [saved for the next start](../guides/cluster/servers.md#settings). An unknown name that begins
with \`DAS_\` causes a warning, so you notice a typing error. \`das\` also sets variables for its own processes, which this page does not list.

\`NODE_OPTIONS\` reaches your jobs, but not \`das\` and its nodes, because a preload that is meant for your code can break them. To give these
processes options of Node.js, set \`DAS_NODE_OPTIONS\`. It is not saved for the next start.

For containers, also see [the environment variables of the Compose files](clusters.md#compose) and
[the values of the Helm chart](../guides/cluster/kubernetes.md#configure).

A secret can be in a file instead, whose path is in the variable with the suffix \`_FILE\`, such as \`DAS_TOKEN_FILE\`. This applies to
${secretSettings.map((name) => `\`${name}\``).join(', ')} and \`DAS_TOKEN\`.

${joinBlocks(sections)}

## Policies

A policy has one value for the whole cluster, which is stored in the database. \`das config list\` shows the policies, and an admin changes
one with \`das config set NAME VALUE\`. The nodes use the new value within a minute. The policies for the election are an exception, and take
effect only after all control nodes have stopped.
[\`DAS_INITIAL_CONFIG\`](#das_initial_config) sets the policies of a new cluster.

${joinBlocks(policySections)}

## OpenTelemetry

Traces, metrics and logs use the SDK of OpenTelemetry and its
[standard variables](https://opentelemetry.io/docs/specs/otel/configuration/sdk-environment-variables/). A node exports only if an endpoint,
such as \`OTEL_EXPORTER_OTLP_ENDPOINT\`, or an exporter is set. \`OTEL_EXPORTER_OTLP_PROTOCOL\` is \`http/protobuf\` (default), \`http/json\` or \`grpc\`. \`OTEL_TRACES_EXPORTER=zipkin\`
sends traces to \`OTEL_EXPORTER_ZIPKIN_ENDPOINT\`. If nothing arrives, \`OTEL_LOG_LEVEL=error\` writes the reason to the log of the node.
There are three exceptions: each service keeps its own \`service.name\`, traces use W3C headers only, and Prometheus needs \`DAS_METRICS_PORT\`.

## Advanced settings

The defaults of the following settings suit almost every cluster, so change one only in the situation that its entry describes. Unlike the
settings above, they are not a [stable interface](clusters.md#stable-interfaces), and any release can rename or remove them.

${joinBlocks(advancedSections)}
`;

/** Returns the page. */
export const formatSettings = () => page;

/** Returns the source file with the names of all settings. */
export function formatSettingNames() {
  const list = (isWanted) =>
    JSON.stringify(
      settings.flatMap(([name, field]) => (name.startsWith('DAS_') && isWanted(field) ? name : [])).sort(),
    );
  return `// \`node tools/generate-docs.mjs\` generates this file, because the command line must not import the schemas of the services.

/** The names of all settings. */
export const settingNames: readonly string[] = ${list(() => true)};

/** The settings that a home saves as absolute paths. */
export const pathSettings: readonly string[] = ${list(({ isPath }) => isPath)};

/** The settings that describe one call of \`das\`, and not its nodes. */
export const unsavedSettings: readonly string[] = ${list(({ isSaved }) => isSaved === false)};
`;
}
