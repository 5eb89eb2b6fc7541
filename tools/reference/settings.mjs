// Generates docs/reference/settings.md from the schemas of the services.
import { z } from 'zod';
import { apiConfig } from '../../libs/api/dist/index.js';
import { policies } from '../../libs/contracts/dist/index.js';
import { commonConfig } from '../../libs/platform/dist/index.js';
import { formatValues } from './fields.mjs';
import { formatFacts, formatSentence, joinBlocks } from './markdown.mjs';

const load = async (path, name) => (await import(`../../apps/${path}.js`))[name];

/** The schemas of the settings. Each has the heading of its section. */
const schemas = [
  ['Every service', commonConfig],
  ['node', await load('node/dist/config', 'nodeConfig')],
  ['results-store', await load('results-store/dist/config', 'storeConfig')],
  ['job-splitter: API', apiConfig],
  ['job-splitter: gRPC', await load('job-splitter/dist/grpc/grpc.config', 'grpcConfig')],
  ['job-splitter: leader', await load('job-splitter/dist/leader/leader.config', 'leaderConfig')],
  ['executor', await load('executor/dist/config', 'executorConfig')],
  ['membership', await load('membership/dist/config', 'membershipConfig')],
  ['election', await load('election/dist/config', 'electionConfig')],
  ['telemetry', await load('telemetry/dist/config', 'telemetryConfig')],
];

/** Returns the settings by name. A setting of several services belongs to the first one, and includes descriptions that differ. */
function collectSettings() {
  const settings = new Map();
  for (const [heading, schema] of schemas) {
    const { properties, required = [] } = z.toJSONSchema(schema, { io: 'input', unrepresentable: 'any' });
    for (const [name, field] of Object.entries(properties)) {
      const known = settings.get(name);
      const meaning = field.description ?? '';
      if (known === undefined)
        settings.set(name, { name, heading, field, meaning, isRequired: required.includes(name) });
      else if (!known.meaning.startsWith(meaning.replace(/\.$/, ''))) known.meaning += ` ${heading}: ${meaning}`;
    }
  }
  return [...settings.values()];
}

function formatSetting({ name, field, meaning, isRequired }) {
  // Some default values depend on the machine. Their descriptions contain `Default: …`, so the value of this machine is omitted.
  const hasDefault = (field.default ?? '') !== '' && !/\bDefault: /.test(field.description ?? '');
  return [
    `### \`${name}\``,
    formatSentence(meaning),
    formatFacts({
      Required: isRequired ? 'yes' : undefined,
      Default: hasDefault ? `\`${field.default}\`` : undefined,
      Values: formatValues(field),
    }),
  ];
}

const settings = collectSettings();
const sections = schemas.map(([heading]) => [
  `## ${heading}`,
  settings.filter((setting) => setting.heading === heading).map(formatSetting),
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

The services read these environment variables when they start. If some are invalid, all errors are reported together.
Settings that must be equal on all machines are [policies](#policies).

\`das up\` and \`das join\` pass their environment to the nodes that they start. The home saves the variables \`DAS_…\` and \`OTEL_…\` for
the next start ([details](../guides/cluster/start.md)). A variable \`DAS_…\` that this page does not list causes a warning.

## Command line

### \`DAS_CA_FILE\`

File with the certificate of the cluster's CA, such as a copy of \`ca.crt\` from its home. Clients then trust only this CA. The pin of a token takes precedence.

### \`DAS_URL\`

Nodes that \`das\` connects to: base URLs, separated by commas. \`--url\` has priority. Default: the local cluster in \`DAS_HOME\`, otherwise the login.

### \`DAS_PG_BIN\`

Folder with \`initdb\` and \`postgres\` for \`das up\`, which converts a home of another major version. Default: the version of the home, or else the newest version, in \`/usr/lib/postgresql\`, then \`PATH\`, then the folders of conda and Homebrew.

### \`DAS_SERVER_BIN\`

Folder with \`patroni\`, \`etcd\`, \`etcdctl\` and \`nats-server\` for a cluster with three server machines. Default: the folders of \`tools/unpack-servers.sh\` (\`~/.local/share/das-servers/bin\` and \`/opt/das-servers/bin\`), then \`PATH\`.

### Home and token

The command line also reads these variables:

- \`DAS_HOME\`: the folder of the local cluster. \`--home\` has priority. Default: \`.das\` in the current folder or in the nearest parent
  folder that has one, otherwise \`~/.local/state/das/HOST\`.
- \`DAS_TOKEN\` or \`DAS_TOKEN_FILE\`: the token of the cluster. Default: the file \`token\` in \`DAS_HOME\`.

${joinBlocks(sections)}

## Policies

A policy is no variable. It has one value for the whole cluster, in the database. \`das config list\` shows the policies, and an admin changes
one with \`das config set NAME VALUE\`. Nodes follow within a minute. The election changes only after all control nodes have stopped.
[\`DAS_INITIAL_CONFIG\`](#das_initial_config) sets the policies of a new cluster.

${joinBlocks(policySections)}

## OpenTelemetry

Traces, metrics and logs use the SDK of OpenTelemetry and its
[standard variables](https://opentelemetry.io/docs/specs/otel/configuration/sdk-environment-variables/). A node exports only if an endpoint
or an exporter is set. \`OTEL_EXPORTER_OTLP_PROTOCOL\` is \`http/protobuf\` (default), \`http/json\` or \`grpc\`. \`OTEL_TRACES_EXPORTER=zipkin\`
sends traces to \`OTEL_EXPORTER_ZIPKIN_ENDPOINT\`. If nothing arrives, \`OTEL_LOG_LEVEL=error\` writes the reason to the log of the node.
There are three exceptions: each service keeps its own \`service.name\`, traces use W3C headers only, and Prometheus needs \`DAS_METRICS_PORT\`.
`;

/** Returns the page. */
export const formatSettings = () => page;

/** Returns the source file with the names of all settings. */
export function formatSettingNames() {
  const names = [...page.matchAll(/^### `(DAS_\w+)`/gm)].map(([, name]) => name);
  return `// \`node tools/generate-docs.mjs\` generates this file, because the command line must not import the schemas of the services.

/** The names of all settings. */
export const settingNames: readonly string[] = ${JSON.stringify(names.sort())};
`;
}
