// Lists which packages and folders each project may import. tools/lint converts these tables to lint rules, and boundaries.spec.mjs
// tests them.

/**
 * The groups of libraries that each group may import, besides itself. A group of libraries is a folder of `libs/` or `extensions/`, and the six services form
 * the group `services`. Each of these projects has its group as the Nx tag `group:NAME`. Other projects may import every group.
 */
export const groups = {
  foundation: [],
  cluster: ['foundation'],
  jobs: ['foundation'],
  runtime: ['foundation', 'jobs'],
  services: ['foundation', 'cluster', 'jobs', 'runtime'],
  clients: ['foundation', 'jobs'],
  workspace: ['foundation', 'cluster', 'jobs', 'runtime', 'services', 'clients'],
  launcher: ['foundation', 'cluster', 'jobs', 'runtime', 'clients', 'workspace'],
};

const serviceProject = /^apps\/(membership|election|job-splitter|executor|results-store|telemetry)$/;

/** Returns the group of a project, or undefined if it has none. */
export const findGroup = (project) =>
  serviceProject.test(project) ? 'services' : /^(?:libs|extensions)\/([^/]+)\//.exec(project)?.[1];

/** Packages that all projects except `kernel` and `contracts` may use. */
const common = ['@nestjs/*', 'reflect-metadata', 'rxjs', 'zod', 'lru-cache', 'p-limit'];
const bus = ['@nats-io/*'];
const tracing = ['@opentelemetry/*'];
const database = ['typeorm', 'pg', 'sql-template-tag'];
const services = ['kernel', 'contracts', 'messaging', 'platform'];

/**
 * The import rules of every project. `das`: the libraries that the project may import. `npm`: the packages. `node`: whether
 * the project may import `node:*`. `testing`: whether it may import from a folder `testing`. boundaries.spec.mjs checks that `das` is equal
 * to the `@das/*` dependencies in the package.json of the project.
 */
export const projects = {
  'libs/foundation/kernel': { das: [], npm: [], node: false },
  'libs/foundation/contracts': { das: ['kernel'], npm: ['zod'], node: false },
  'libs/foundation/atomic-fs': { das: [], npm: [], node: true },
  'libs/foundation/messaging': {
    das: ['kernel', 'contracts'],
    npm: [...common, ...bus, 'mqtt', ...tracing],
    node: true,
  },
  'libs/foundation/platform': {
    das: ['kernel', 'contracts', 'messaging', 'atomic-fs'],
    npm: [...common, ...tracing, 'pino'],
    node: true,
  },
  'libs/jobs/store-client': { das: ['kernel', 'contracts', 'messaging', 'platform'], npm: [], node: false },
  // This library also runs in browsers.
  'libs/clients/api-client': { das: ['kernel', 'contracts'], npm: ['eventsource-parser'], node: false },
  // The package @das-node/client. Its entry point for browsers must not reach `home`.
  'sdk/typescript': {
    das: ['kernel', 'contracts', 'api-client', 'platform', 'cluster-home', 'bundles', 'local-workspaces', 'sent-files'],
    npm: ['@nestjs/common', '@nestjs/core', 'devalue', 'fflate'],
    node: true,
  },
  'libs/jobs/bundles': { das: ['kernel', 'contracts'], npm: ['tar', 'yauzl', 'ignore', 'iconv-lite'], node: true },
  'libs/jobs/input': {
    das: [],
    npm: [
      'lossless-json',
      'csv-parse',
      'hyparquet',
      'hyparquet-compressors',
      'hyparquet-writer',
      'fflate',
      'iconv-lite',
      'numfmt',
      'sax',
      'yauzl',
    ],
    node: true,
  },
  'libs/jobs/objects': {
    das: ['kernel', 'contracts', 'bundles', 'atomic-fs'],
    npm: ['@aws-sdk/client-s3', 'p-limit'],
    node: true,
  },
  'libs/foundation/authority': {
    das: ['kernel', 'contracts', 'platform', 'messaging', 'atomic-fs'],
    npm: ['zod', 'reflect-metadata', '@peculiar/x509', ...bus],
    node: true,
  },
  'libs/jobs/scheduler': { das: ['kernel', 'contracts'], npm: [], node: false },
  'libs/jobs/store-core': { das: ['kernel', 'contracts', 'atomic-fs'], npm: ['pg', 'tar', 'zod'], node: true },
  // This library can be published separately, so it imports no other library of this repository.
  'libs/cluster/memberlist': { das: [], npm: [], node: true },
  'libs/cluster/election': { das: ['kernel', 'contracts', 'atomic-fs'], npm: [], node: true },
  'libs/jobs/executor-core': { das: ['kernel', 'contracts', 'atomic-fs'], npm: ['zod'], node: true },
  'libs/runtime/sandbox': { das: ['kernel', 'contracts', 'platform'], npm: ['zod'], node: true },
  'libs/clients/private-files': { das: ['kernel', 'platform', 'bundles'], npm: [], node: true },
  'extensions/workspace/local-workspaces': {
    das: ['kernel', 'contracts', 'platform', 'atomic-fs', 'bundles', 'executor-core'],
    npm: ['zod', 'lru-cache', 'minimatch'],
    node: true,
  },
  'extensions/workspace/path-rules': {
    das: ['kernel', 'contracts', 'platform', 'private-files', 'local-workspaces'],
    npm: ['zod', 'minimatch'],
    node: true,
  },
  'extensions/workspace/transfer-folders': {
    das: ['kernel', 'contracts', 'private-files', 'local-workspaces', 'path-rules'],
    npm: [],
    node: false,
  },
  'extensions/workspace/file-service': {
    das: [
      'kernel',
      'contracts',
      'platform',
      'atomic-fs',
      'bundles',
      'private-files',
      'local-workspaces',
      'path-rules',
      'transfer-folders',
    ],
    npm: ['zod', 'lru-cache', 'minimatch', 'unbash'],
    node: true,
  },
  'extensions/workspace/gnu-options': { das: ['kernel', 'contracts'], npm: [], node: false },
  'extensions/workspace/workspace-client': {
    das: ['kernel', 'contracts', 'platform', 'api-client', 'local-workspaces', 'file-service', 'gnu-options'],
    npm: ['p-map'],
    node: true,
  },
  'extensions/workspace/mount': {
    das: ['kernel', 'contracts', 'platform', 'sandbox'],
    npm: ['zod', 'lru-cache'],
    node: true,
  },
  'extensions/workspace/workspace-api': {
    das: [
      ...services,
      'store-client',
      'store-core',
      'objects',
      'scheduler',
      'local-workspaces',
      'workspace-scheduler',
      'app-job-splitter',
    ],
    npm: [...common, 'express'],
    node: true,
  },
  'extensions/workspace/workspace-scheduler': { das: ['kernel', 'contracts', 'scheduler'], npm: [], node: false },
  'extensions/workspace/workspace-executor': {
    das: [
      ...services,
      'store-client',
      'executor-core',
      'objects',
      'bundles',
      'workers',
      'sandbox',
      'environments',
      'private-files',
      'local-workspaces',
      'path-rules',
      'transfer-folders',
      'file-service',
      'mount',
    ],
    npm: common,
    node: true,
  },
  'libs/clients/sent-files': {
    das: ['kernel', 'contracts', 'platform', 'bundles', 'private-files'],
    npm: ['ignore', 'strip-json-comments', 'tinyglobby'],
    node: true,
  },
  'libs/runtime/workers': {
    das: ['kernel', 'contracts', 'platform', 'sandbox'],
    npm: ['zod', 'unbash', 'p-limit'],
    node: true,
  },
  'libs/runtime/environments': {
    das: ['kernel', 'contracts', 'executor-core', 'objects', 'sandbox', 'workers'],
    npm: [],
    node: true,
  },
  'libs/launcher/cluster-home': { das: ['kernel', 'contracts', 'platform', 'authority'], npm: ['zod'], node: true },
  'libs/cluster/relay': { das: ['kernel', 'platform'], npm: [], node: true },
  'libs/launcher/embedded-servers': {
    das: ['kernel', 'contracts', 'platform', 'authority', 'atomic-fs', 'cluster-home'],
    npm: ['zod'],
    node: true,
  },
  'libs/launcher/replication': {
    das: ['kernel', 'contracts', 'platform', 'authority', 'atomic-fs', 'cluster-home', 'embedded-servers'],
    npm: ['zod'],
    node: true,
  },
  'libs/launcher/supervisor': {
    das: [
      'kernel',
      'contracts',
      'platform',
      'authority',
      'atomic-fs',
      'api-client',
      'cluster-home',
      'relay',
      'embedded-servers',
      'replication',
    ],
    npm: ['zod'],
    node: true,
  },
  'libs/launcher/slurm': { das: ['kernel', 'contracts', 'api-client', 'platform'], npm: ['zod'], node: true },
  'libs/launcher/binary-installer': {
    das: ['kernel', 'platform', 'atomic-fs'],
    npm: ['undici', 'tar', 'yauzl', 'xz-decompress'],
    node: true,
  },
  'libs/launcher/ssh': {
    das: [
      'kernel',
      'contracts',
      'api-client',
      'platform',
      'cluster-home',
      'relay',
      'supervisor',
      'binary-installer',
      'authority',
    ],
    npm: ['zod', 'p-limit', 'tar'],
    node: true,
  },
  'libs/testing': {
    das: ['kernel', 'memberlist', 'embedded-servers', 'supervisor'],
    npm: ['pg'],
    node: true,
    testing: true,
  },
  'apps/membership': { das: [...services, 'memberlist', 'authority'], npm: common, node: true },
  'apps/election': { das: [...services, 'election'], npm: common, node: true },
  'apps/job-splitter': {
    das: [...services, 'store-client', 'scheduler', 'store-core', 'bundles', 'objects', 'input'],
    npm: [...common, ...tracing, '@fastify/busboy', 'express', 'tar', '@grpc/*', 'grpc-health-check'],
    node: true,
  },
  'apps/executor': {
    das: [
      ...services,
      'store-client',
      'executor-core',
      'workers',
      'sandbox',
      'environments',
      'bundles',
      'objects',
      'atomic-fs',
    ],
    npm: [...common, 'tar'],
    node: true,
  },
  'apps/results-store': {
    das: [...services, 'store-core', 'objects', 'authority'],
    npm: [...common, ...database],
    node: true,
  },
  'apps/telemetry': { das: services, npm: [...common, ...tracing], node: true },
  'apps/node': {
    das: ['kernel', 'platform', 'authority', 'workspace-api', 'workspace-executor'],
    npm: ['zod', 'reflect-metadata'],
    node: true,
  },
  'apps/cli': {
    // `das doctor` must find Python in the same way as the executor, so it needs `sandbox`. `--dry-run` reads commands as `workers` does.
    das: [
      'workers',
      'sent-files',
      'objects',
      'kernel',
      'contracts',
      'api-client',
      'platform',
      'cluster-home',
      'relay',
      'embedded-servers',
      'replication',
      'supervisor',
      'slurm',
      'ssh',
      'binary-installer',
      'sandbox',
      'private-files',
      'local-workspaces',
      'path-rules',
      'file-service',
      'gnu-options',
      'workspace-client',
      'mount',
      'bundles',
      'input',
      'store-core',
      'authority',
      'atomic-fs',
    ],
    npm: ['commander', 'p-limit', 'p-map', 'tar', 'tinyglobby', 'zod'],
    node: true,
  },
  // These projects only test and study the product. No project of the product may import them.
  'tools/simulator': {
    das: [
      'kernel',
      'contracts',
      'scheduler',
      'store-core',
      'executor-core',
      'election',
      'memberlist',
      'local-workspaces',
      'workspace-scheduler',
    ],
    npm: [],
    node: true,
    testing: true,
  },
  'tools/reliability': { das: [], npm: [], node: true },
};

/** The folder of each library, by its name without `@das/`. Of the apps, only the job-splitter has an entry for an extension. */
export const libraries = Object.fromEntries([
  ...Object.keys(projects)
    .filter((project) => /^(?:libs|extensions)\//.test(project))
    .map((project) => [project.split('/').at(-1), project]),
  ['app-job-splitter', 'apps/job-splitter'],
]);

/**
 * The web page. It runs in the browser, so it has its own build and none of the rules for services. From `kernel`, `contracts` and
 * `api-client`, it imports only types, pure functions and the client of one node, so that it contains no schemas.
 */
export const page = {
  project: 'apps/dashboard',
  das: ['kernel', 'contracts', 'api-client'],
  npm: ['react', 'react-dom', '@tanstack/*', '@codemirror/*', '@lezer/highlight', 'fflate'],
};

/** Additional imports that tests may use: test fixtures, and the libraries whose contract suites they run. */
export const inTests = {
  das: [
    'testing',
    'kernel',
    'contracts',
    'messaging',
    'platform',
    'store-core',
    'cluster-home',
    'relay',
    'embedded-servers',
    'supervisor',
    'local-workspaces',
    'path-rules',
    'transfer-folders',
    'file-service',
  ],
  npm: [
    ...common,
    ...bus,
    ...tracing,
    ...database,
    '@jest/globals',
    'fast-check',
    'express',
    'supertest',
    'nestjs-cls',
    '@readme/openapi-parser',
    'tar',
    'fflate',
    'jest',
    'mqtt',
  ],
  node: true,
  testing: true,
};

/** The files that count as tests. They include fixtures, and the contract suites, which every adapter of a port must pass. */
export const tests = ['*.spec.ts', '*.contract.ts', 'testing/**/*.ts'];

/**
 * For each folder in `src` of a project: the other folders of the project that it may import. The table does not apply to tests, test
 * fixtures and files directly in `src`. boundaries.spec.mjs checks that the table contains every folder.
 */
export const folders = {
  'libs/foundation/contracts': {
    values: [],
    parallel: ['values'],
    access: ['values'],
    store: ['values', 'access'],
    nodes: ['values'],
    policy: ['values'],
    api: ['values', 'access', 'store', 'nodes', 'policy'],
    bus: ['values', 'access', 'store', 'nodes', 'policy', 'api'],
  },
  'libs/foundation/messaging': {
    core: [],
    ports: [],
    typed: ['core', 'ports'],
    nats: ['core', 'ports'],
    mqtt: ['ports'],
    nest: ['ports'],
  },
  'libs/foundation/platform': {
    access: [],
    credentials: [],
    http: [],
    machine: [],
    service: ['credentials', 'http', 'telemetry'],
    telemetry: [],
  },
  'sdk/typescript': { pool: [], node: ['pool'], nest: ['pool', 'node'] },
  'libs/jobs/input': { core: [], xlsx: ['core'] },
  'libs/jobs/bundles': { core: [], archive: ['core'], cache: ['core'], folder: ['core'] },
  'libs/jobs/objects': {
    ports: [],
    memory: [],
    folder: ['memory', 'ports'],
    s3: ['ports'],
    direct: ['memory'],
    client: ['direct', 'memory'],
    output: ['client', 'memory'],
    cache: ['client', 'memory'],
  },
  'libs/jobs/scheduler': { core: [] },
  'libs/launcher/slurm': { core: [] },
  'libs/launcher/binary-installer': { core: [] },
  'libs/launcher/ssh': { core: [], host: ['core'], supervisor: ['core'] },
  'libs/jobs/store-core': {
    core: [],
    rules: ['core'],
    ports: ['core', 'rules'],
    database: [],
    maintenance: ['database'],
  },
  'libs/cluster/memberlist': {
    core: [],
    ports: ['core'],
    engine: ['core', 'ports'],
    nodejs: ['core', 'ports'],
    fuzz: ['core'],
  },
  'libs/cluster/election': { core: [], ports: ['core'], adapters: ['core', 'ports'] },
  'libs/jobs/executor-core': { core: [] },
  'libs/runtime/sandbox': {
    core: [],
    launch: ['core'],
    'fork-server': ['core', 'launch'],
    modes: ['core', 'launch', 'fork-server'],
  },
  'libs/clients/private-files': { core: [] },
  'extensions/workspace/local-workspaces': { core: [], machine: ['core'], manifests: ['core', 'machine'] },
  'extensions/workspace/workspace-client': { series: [], variables: [] },
  'extensions/workspace/path-rules': { core: [] },
  'extensions/workspace/transfer-folders': { core: [] },
  'extensions/workspace/file-service': { core: [], stream: [], service: ['core'] },
  'extensions/workspace/workspace-scheduler': { core: [] },
  'extensions/workspace/workspace-api': { rendezvous: [], series: [], submission: ['series'] },
  'extensions/workspace/workspace-executor': {
    core: [],
    remote: ['core'],
    environments: ['remote'],
    records: ['environments'],
    attempts: ['environments', 'records', 'remote'],
  },
  'libs/runtime/workers': {
    core: [],
    ports: ['core'],
    protocol: ['core', 'ports'],
    command: ['ports'],
    python: ['core', 'ports', 'protocol', 'command'],
    nodejs: ['ports', 'protocol'],
    pool: ['core', 'ports', 'protocol', 'python', 'nodejs'],
    integration: [],
  },
  'libs/launcher/cluster-home': { processes: [], files: ['processes'], client: ['files', 'processes'] },
  'libs/cluster/relay': { core: [] },
  'libs/launcher/embedded-servers': {
    core: [],
    processes: ['core'],
    nats: ['processes'],
    postgres: ['core', 'processes'],
  },
  'libs/launcher/replication': { core: [] },
  'libs/launcher/supervisor': { joined: [], machines: ['joined'], setup: [] },
  'apps/membership': { core: [], keys: ['core'], gossip: ['core', 'keys'], discovery: ['core', 'keys', 'gossip'] },
  'apps/job-splitter': {
    core: [],
    shared: [],
    body: ['shared'],
    operations: ['body', 'shared'],
    locks: ['operations', 'shared'],
    objects: ['body', 'operations', 'shared'],
    auth: ['core', 'operations', 'shared'],
    cluster: ['operations', 'shared'],
    jobs: ['cluster', 'objects', 'operations', 'shared'],
    dashboard: ['cluster', 'jobs', 'operations', 'shared'],
    submission: ['body', 'cluster', 'jobs', 'objects', 'operations', 'shared'],
    api: ['auth', 'cluster', 'dashboard', 'jobs', 'locks', 'objects', 'operations', 'shared', 'submission'],
    grpc: ['api', 'cluster', 'jobs', 'operations', 'shared', 'submission'],
    leader: ['cluster', 'shared'],
  },
  'apps/executor': {
    store: [],
    folders: [],
    workers: ['folders'],
    files: ['store', 'workers'],
    code: ['files', 'store', 'workers'],
    output: ['files'],
    commands: ['files', 'output', 'workers'],
    environments: ['output', 'workers'],
    host: ['output', 'workers'],
    attempts: ['code', 'commands', 'environments', 'files', 'output', 'workers'],
    inspection: ['code', 'environments', 'files', 'store', 'workers'],
    node: ['attempts', 'output', 'workers'],
  },
  'apps/results-store': {
    database: [],
    access: ['database'],
    terms: ['database'],
    nodes: ['access', 'database'],
    events: ['database', 'nodes'],
    admission: ['access', 'nodes'],
    policies: ['access', 'database'],
    health: ['database', 'policies'],
    objects: ['database', 'nodes', 'policies'],
    metrics: ['database'],
    jobs: ['database', 'events', 'metrics', 'objects', 'terms'],
    'ended-jobs': ['database', 'jobs'],
    outputs: ['database', 'jobs'],
    parts: ['database', 'events', 'jobs', 'metrics', 'outputs', 'terms'],
    inputs: ['database', 'jobs', 'objects', 'outputs', 'parts', 'terms'],
    locks: ['database', 'jobs', 'parts'],
    requests: ['database', 'jobs', 'nodes', 'parts'],
    retention: [
      'database',
      'ended-jobs',
      'events',
      'inputs',
      'jobs',
      'locks',
      'metrics',
      'objects',
      'outputs',
      'policies',
    ],
  },
  'apps/telemetry': { core: [], alerts: ['core'], traces: ['core'] },
  'apps/cli': {
    core: [],
    client: ['core'],
    plan: ['core'],
    input: ['core', 'client', 'plan'],
    output: ['core', 'client', 'plan'],
    download: ['core'],
    modes: ['core', 'client', 'plan', 'input', 'output'],
    commands: ['core', 'client', 'plan', 'download', 'input', 'modes', 'output'],
    definitions: ['core', 'commands'],
  },
  'tools/simulator': { election: [], cluster: ['election'], runs: ['cluster'], mutants: ['cluster', 'runs'] },
};

/** The project that each of these projects extends. Their tests may import its files, and count for the coverage of its core. */
export const extendedProjects = {
  'extensions/workspace/workspace-executor': 'apps/executor',
  'extensions/workspace/workspace-scheduler': 'libs/jobs/scheduler',
};

/** The composition root of a node. No other file may load apps. */
export const compositionRoot = 'apps/node/src/composition.ts';
