// Generates docs/reference/settings.md from the schemas of the services.
import { z } from 'zod';
import { apiConfig } from '../../apps/job-splitter/dist/shared/config.js';
import { policies } from '../../libs/contracts/dist/index.js';
import { commonConfig, secretSettings, textSetting } from '../../libs/platform/dist/index.js';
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
  DAS_PROGRAMS_DIR: textSetting('Folder for the programs that `das` downloads.').meta({ isPath: true }),
  DAS_CONDA_MIRROR: textSetting('URL of a mirror of conda-forge.').meta({ isSaved: false }),
  DAS_DEBIAN_MIRROR: textSetting('URL of a mirror of Debian.').meta({ isSaved: false }),
  DAS_SSH_FOLDER: textSetting('Folder for the files of `das` on a host.').meta({ isSaved: false }),
  DAS_SSH_SETUP: textSetting('A line that the shell of a host runs first, such as `conda activate ml`.').meta({
    isSaved: false,
  }),
  DAS_SSH_IDLE_MS: textSetting('Time for which an idle host waits for a new connection.').meta({ isSaved: false }),
  DAS_SERVER_BIN: textSetting('Folder with the programs of a server machine.').meta({ isPath: true }),
});

const schemas = [
  commonConfig,
  await load('node/dist/config', 'nodeConfig'),
  await load('results-store/dist/config', 'storeConfig'),
  apiConfig,
  await load('job-splitter/dist/grpc/grpc.config', 'grpcConfig'),
  await load('job-splitter/dist/leader/leader.config', 'leaderConfig'),
  await load('executor/dist/config', 'executorConfig'),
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

Most clusters need no variable: the [options of \`das up\`](cli.md#das-up) cover the usual cases. Settings that must be equal on all machines
are [policies](#policies).

\`das up\` and \`das join\` pass their environment to the nodes. The home saves the variables \`DAS_…\` and \`OTEL_…\` for the next start
([details](../guides/cluster/start.md)). An unknown variable \`DAS_…\` causes a warning. \`das\` and its deployments set further variables
for their own processes; those can change in any version.

A secret can be in a file instead, whose path is in the variable with the suffix \`_FILE\`, such as \`DAS_TOKEN_FILE\`. This applies to
${secretSettings.map((name) => `\`${name}\``).join(', ')} and \`DAS_TOKEN\`.

${joinBlocks(sections)}

## Policies

A policy is no variable. It has one value for the whole cluster, in the database. \`das config list\` shows the policies, and an admin changes
one with \`das config set NAME VALUE\`. Nodes follow within a minute. The election changes only after all control nodes have stopped.
[\`DAS_INITIAL_CONFIG\`](#das_initial_config) sets the policies of a new cluster.

${joinBlocks(policySections)}

## OpenTelemetry

Traces, metrics and logs use the SDK of OpenTelemetry and its
[standard variables](https://opentelemetry.io/docs/specs/otel/configuration/sdk-environment-variables/). A node exports only if an endpoint,
such as \`OTEL_EXPORTER_OTLP_ENDPOINT\`, or an exporter is set. \`OTEL_EXPORTER_OTLP_PROTOCOL\` is \`http/protobuf\` (default), \`http/json\` or \`grpc\`. \`OTEL_TRACES_EXPORTER=zipkin\`
sends traces to \`OTEL_EXPORTER_ZIPKIN_ENDPOINT\`. If nothing arrives, \`OTEL_LOG_LEVEL=error\` writes the reason to the log of the node.
There are three exceptions: each service keeps its own \`service.name\`, traces use W3C headers only, and Prometheus needs \`DAS_METRICS_PORT\`.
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
