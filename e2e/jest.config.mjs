import base from '../jest.config.mjs';

const { DAS_E2E_PROCESSES: processes, DAS_TEST_BUS: bus, DAS_TEST_TIER: tier } = process.env;

/** The tests that `npm test` runs. `npm test -- --ci` runs all tests. */
const fast = [
  'bad-input',
  'cancel-and-failures',
  'commands',
  'failures',
  'files',
  'languages',
  'main-path',
  'mapreduce',
  'retry',
];
/**
 * The tests that only `--full` and `--nightly` run, because CI must end in time on a slow machine. They run the suites of other projects,
 * repeat a rule of other tests on a larger cluster or input, or wait for long timeouts.
 */
const long = [
  'access/renewal',
  'faults/(stores|object-storage)',
  'full-disk',
  'gossip-join',
  'million',
  'python/(libraries|users)',
];
/**
 * Tests that are omitted if each service has its own process (`split`), because their result would be the same. The gossip tests start no
 * services. The fault tests always use separate processes, or affect only the servers and the network. The tests of a small machine,
 * of the package, of Slurm, of server machines and of the pages start their clusters with `das up`, and the test of the scale with a benchmark. The gRPC server is a part of one service. The Python and TypeScript clients
 * use only the REST API. The loaded libraries and the messages on the bus are hardest to get right in a shared process.
 */
const once = [
  'access/servers',
  'client/',
  'grpc/',
  'interop-',
  'kubernetes/',
  'loaded-libraries',
  'original-design',
  'package',
  'small-machine',
  'pages/',
  'python/',
  'slurm/',
  'faults/(scale|stores|services|standby|nats-cluster|network|machines|object-storage)',
];
/** The tests that run with `DAS_TEST_BUS=mqtt`. Many others use the client or the server of NATS directly. */
const onMqtt = ['main-path', 'exec', 'files', 'strategies', 'reliability'];
const selected = bus === 'mqtt' ? onMqtt : tier === 'test' && fast;
const ignored = [...(processes === 'split' ? once : []), ...(tier === 'ci' ? long : [])];

/**
 * Each file starts clusters of real processes. Two files run at the same time, because they spend most of their time waiting for timeouts.
 */
export default {
  ...base,
  rootDir: import.meta.dirname,
  // Stops tests that hang. A test with a browser needs up to two minutes if the other file uses all cores of a slow machine.
  testTimeout: 300_000,
  maxWorkers: 2,
  ...(selected && { testMatch: selected.map((name) => `<rootDir>/src/${name}.spec.ts`) }),
  testPathIgnorePatterns: [...base.testPathIgnorePatterns, ...ignored.map((name) => `<rootDir>/src/${name}`)],
};
