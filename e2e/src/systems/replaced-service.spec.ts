// @tier systems
// Follows the guide that replaces a service, with examples/go-telemetry. Each `describe` has one cluster, and its tests run in order.
import type { NodeView } from '@das/contracts';
import { listBlocks, readPage } from '../pages/page.js';
import { until, writeFiles } from '../support/harness.js';
import { DockerEngine } from './docker-engine.js';

const engine = new DockerEngine({ contexts: ['examples/go-telemetry'] });
const longMs = 600_000;

function readBlocks(section: string, language: string): string[] {
  const blocks = listBlocks(readPage('docs/guides/cluster/replace-a-service.md', section));
  return blocks.filter((block) => block.language === language).map(({ code }) => code);
}

describe.each([
  ['docker-compose.yml', 'With docker-compose.yml'],
  ['infra/compose/services.yml', 'With a container for each service'],
])('%s', (file, section) => {
  const env = { DAS_SLOTS: '1', DAS_WORKERS: '0', DAS_NODE_PROCESSES: 'single', OTEL_TRACES_EXPORTER: 'none' };
  const runOriginal = (lines: string) => engine.run(lines, { ...env, COMPOSE_FILE: file });
  const run = (lines: string) => engine.run(lines, { ...env, COMPOSE_FILE: `${file}:${engine.home}/replace.yml` });
  const das = (words: string) => run(`docker compose run --rm das ${words}`);
  const listVolumes = () => engine.run('docker volume ls --quiet --filter name=credentials');
  const untilReplaced = () =>
    until('the example replies', async () => (await das('status || :')).includes('go-telemetry on node-1'));

  beforeAll(() => runOriginal('docker compose up --wait'), longMs);
  afterAll(() => runOriginal('docker compose --profile cli down --volumes --remove-orphans --timeout 1'));

  it(
    'issues the credential and starts the example, without a file in the clone',
    async () => {
      const [issue] = readBlocks('Replace the service in Compose', 'sh');
      expect(await runOriginal(issue!)).toContain('wrote /setup/credentials/telemetry.creds');
      await writeFiles(engine.home, { 'replace.yml': readBlocks(section, 'yaml')[0]! });
      await runOriginal(readBlocks(section, 'sh')[0]!);
      await untilReplaced();
      expect(await engine.run('git status --porcelain --ignored')).toBe('');
    },
    longMs,
  );

  it(
    'shows the load of a job',
    async () => {
      const job = await das('run --detach sleep ::: 600');
      await until('a node runs the job', async () => {
        const { nodes } = JSON.parse(await das('nodes --json')) as { nodes: NodeView[] };
        return nodes.some(({ running, jobSlots = {} }) => running === 1 && job in jobSlots);
      });
      await das(`cancel ${job}`);
      expect(await das('run echo ::: hello')).toBe('hello');
      expect(await das('status')).toMatch(/^telemetry +[13] +0 +node-1/m);
    },
    longMs,
  );

  it(
    'renews the credential, and revokes the earlier one',
    async () => {
      expect(await run(readBlocks('Renew and revoke the credential', 'sh')[0]!)).toContain('revoked the token');
      await untilReplaced();
      const log = await run('docker compose logs');
      expect(log.match(/serving as the telemetry of node-1/g)).toHaveLength(2);
      expect(log).not.toMatch(/dropped an invalid|Permissions Violation|authentication revoked/);
    },
    longMs,
  );

  it(
    'removes the volume of the credentials only with the profile cli',
    async () => {
      await runOriginal('docker compose down --volumes --remove-orphans --timeout 1');
      expect(await listVolumes()).not.toBe('');
      await runOriginal(readBlocks('Remove the cluster with its credentials', 'sh')[0]!);
      expect(await listVolumes()).toBe('');
    },
    longMs,
  );
});
