// @tier systems
// The container of Prometheus reads each of the two Compose files. Each `describe` has one cluster, and its tests run in order.
import { needs } from '@das/testing/run';
import { WatchedCluster } from '../telemetry/watched-cluster.js';
import { DockerEngine } from './docker-engine.js';

needs('prometheus');
const engine = new DockerEngine();
const longMs = 900_000;
const jobAlerts = ['DasItemsFailed mixed 1', 'DasItemsFailed nightly 1', 'DasJobFailed nightly 1'];
/** These tests have no pool, no consumer group, no backup, and possibly no warning. telemetry/prometheus.spec.ts has them. */
const emptyPanels = [
  'Calls of pools per second, by outcome',
  'Lag of consumer groups, in jobs',
  'Age of the last backup',
  'Warnings and errors per minute',
];

/** Starts a cluster and Prometheus for the tests of a `describe`. Grafana has no stand-in. */
function watchCluster(compose: string, options: string): WatchedCluster {
  const env = { DAS_SLOTS: '1', DAS_NODE_PROCESSES: 'single', OTEL_TRACES_EXPORTER: 'none' };
  beforeAll(
    () => engine.run(`${compose} up --wait ${options}\n${compose} --profile metrics up --wait prometheus`, env),
    longMs,
  );
  afterAll(() => engine.run(`${compose} --profile metrics down --volumes --timeout 1`));
  return new WatchedCluster({
    das: (words) => engine.run(`${compose} run --rm das ${words}`),
    askPrometheus: (path) => engine.run(`curl -sS '127.0.0.1:9090${path}'`),
    async selectRows(statement) {
      const psql = `${compose} exec -T db psql -U das_node das --no-align --tuples-only -F ' ' -c "$STATEMENT"`;
      return (await engine.run(psql, { STATEMENT: statement })).split('\n').filter((row) => row !== '');
    },
  });
}

describe('docker-compose.yml', () => {
  const compose = 'docker compose';
  const watched = watchCluster(compose, '');

  it(
    'has the figures of the database after its leader was killed',
    async () => {
      await watched.expectResult('sum by (job) (up)', ['das 4', 'das-cluster 1']);
      await watched.runJobs();
      await watched.expectJobAlerts(jobAlerts);
      const leader = await engine.run(
        `${compose} exec -T db psql -U das_node das -Atc 'select leader from leadership_term'`,
      );
      await engine.run(`${compose} kill ${leader}`);
      await watched.runJobs();
      await watched.fillSlots(3);
      await watched.expectFigures();
    },
    longMs,
  );

  it(
    'fires for the failed job and the dead node, and fills the panels',
    async () => {
      await watched.expectJobAlerts(jobAlerts);
      for (const name of ['DasNodeDown', 'DasAlertActive']) await watched.expectAlert(name);
      await watched.expectPanels(emptyPanels);
    },
    longMs,
  );
});

describe('services.yml', () => {
  const compose = 'docker compose -f infra/compose/services.yml';
  const watched = watchCluster(compose, '--scale results-store=2 --scale executor=2');

  it(
    'has the figures of the database after a new election and the loss of a store, and the figures of both executors',
    async () => {
      await watched.expectResult('count(das_executor_slots)', ['2']);
      await watched.runJobs();
      await watched.expectJobAlerts(jobAlerts);
      const [term] = await watched.query('max(das_election_term)');
      await engine.run(`docker kill $(${compose} ps --quiet results-store | head -n 1)`);
      await engine.run(`${compose} restart --no-deps --timeout 0 election job-splitter`);
      await watched.expectResult(`max(das_election_term) > bool ${term}`, ['1']);
      await watched.runJobs();
      await watched.fillSlots(2);
      await watched.expectFigures();
      await watched.expectResult('sum(das_jobs_items_done_total{kind="map"}) >= bool 16', ['1']);
      await watched.expectPanels([...emptyPanels, 'Active alerts']);
    },
    longMs,
  );

  it(
    'fires without the telemetry service, and for the failed job again after its restart',
    async () => {
      await engine.run(`${compose} kill telemetry`);
      for (const name of ['DasTelemetryMissing', 'DasJobMetricsMissing']) await watched.expectAlert(name);
      await engine.run(`docker start $(${compose} ps --all --quiet telemetry)`);
      await watched.expectJobAlerts(jobAlerts);
      await watched.expectFigures();
    },
    longMs,
  );
});
