// @tier release
// Kills each of the six services, NATS and Postgres in turn, and reads what an operator reads: `das status`, the dashboard and the alerts.
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { needs } from '@das/testing/run';
import { type Alert, type ServiceName, api, describeMissingService } from '@das/contracts';
import { lines, script, sleepy, until, waitForEnd } from '../../support/harness.js';
import { stopProgram } from './programs.js';
import { ServiceHosts } from './service-hosts.js';

needs('curl');
const hosts = new ServiceHosts({ 'store-1': 'results-store', 'executor-1': 'executor' });
const testMs = 400_000;

/** Runs `das status` once, because its first answer after the failure must already be right. */
async function readStatus(): Promise<{ code: number | null; text: string }> {
  const { ended, out } = hosts.runDas('status');
  return { code: await ended, text: out() };
}

/** Opens the event stream of the dashboard. */
async function openDashboard() {
  const request = ['-H', `Authorization: Bearer ${await hosts.readToken()}`, `${hosts.url}/v1/live?watch=cluster`];
  const stream = hosts.site.start('bus', ['curl', '-sSN', '--cacert', join(hosts.folder, 'admin/ca.crt'), ...request]);
  await stream.printed(/^event: cluster/m);
  return Object.assign(stream, { [Symbol.dispose]: () => void stream.child.kill() });
}

async function kill(host: string): Promise<void> {
  const { child, ended } = hosts.containers.get(host)!;
  child.kill('SIGKILL');
  await ended;
}

/** The API may be missing too, so this reads the log of the telemetry service. */
const waitForAlert = (text: string) => hosts.containers.get('telemetry')!.printed(new RegExp(`alert: ${text}`));
const listAlerts = async (): Promise<Alert[]> => (await hosts.rest.call(api.listAlerts, {})).alerts;

async function waitForRecovery(): Promise<void> {
  await until('das status reports no trouble', async () => {
    const { code, text } = await readStatus();
    return code === 0 && !/^(fault|warning) /m.test(text);
  });
  const { id } = await hosts.rest.submit({ code: script(sleepy(0)), input: { range: [0, 5] } });
  await waitForEnd(hosts.rest, id);
  expect(await hosts.rest.results(id)).toBe(lines(5, (n) => n * 2));
}

beforeAll(waitForRecovery, testMs);
afterEach(async () => {
  for (const [host, { child }] of hosts.containers) if (child.signalCode !== null) hosts.startContainer(host);
  await waitForRecovery();
}, testMs);

it.each<[ServiceName, string]>([
  ['membership', 'membership'],
  ['election', 'election'],
  ['executor', 'executor-1'],
  ['results-store', 'store-1'],
])(
  'names a killed %s',
  async (service, host) => {
    using dashboard = await openDashboard();
    const description = describeMissingService(service, 'node-1');
    await kill(host);
    // The last heartbeat of an executor counts for 3 s.
    if (service === 'executor') await dashboard.printed(/"missing":/);
    const { code, text } = await readStatus();
    expect(text.match(/^fault .*/gm)).toEqual([`fault   ${description}`]);
    expect(text).not.toMatch(new RegExp(`^${service} +1 `, 'm'));
    expect(code).toBe(1);
    await dashboard.printed(new RegExp(`"missing":\\["${service}"\\]`));
    await waitForAlert(description);
    if (service === 'election') await waitForAlert('the cluster has no leader');
  },
  testMs,
);

it(
  'names a killed job-splitter',
  async () => {
    await kill('node-1');
    expect(await readStatus()).toEqual({ code: 1, text: expect.stringMatching(/^fault .*service job-splitter/m) });
    await waitForAlert('the service job-splitter is missing');
  },
  testMs,
);

it('has raised one alert for each of these services, and none for the database', async () => {
  const alerts = await listAlerts();
  const services = alerts.filter(({ code }) => code === 'SERVICE_MISSING').map(({ service }) => service);
  expect(services.sort()).toEqual(['election', 'executor', 'job-splitter', 'membership', 'results-store']);
  expect(alerts.map(({ code }) => code)).not.toContain('DATABASE_UNAVAILABLE');
});

it(
  'names a frozen executor',
  async () => {
    using dashboard = await openDashboard();
    const { child } = hosts.containers.get('executor-1')!;
    child.kill('SIGSTOP');
    await dashboard.printed(/"missing":\["executor"\]/).finally(() => child.kill('SIGCONT'));
  },
  testMs,
);

it(
  'names a killed NATS',
  async () => {
    using dashboard = await openDashboard();
    hosts.nats.child.kill('SIGKILL');
    await dashboard.printed(/"isBusAway":true/);
    expect(await readStatus()).toEqual({ code: 1, text: expect.stringMatching(/^fault .*message bus \(NATS/m) });
    await waitForAlert('node-1 is not connected to the message bus');
    hosts.startNats();
  },
  testMs,
);

it(
  'names a killed Postgres',
  async () => {
    using dashboard = await openDashboard();
    const pid = Number.parseInt(await readFile(join(hosts.folder, 'postgres/data/postmaster.pid'), 'utf8'));
    // This signal stops all processes of Postgres at once, without a checkpoint.
    process.kill(pid, 'SIGQUIT');
    await stopProgram(hosts.postgres);
    expect(await readStatus()).toEqual({ code: 1, text: expect.stringMatching(/^fault .*database.*Postgres/m) });
    await dashboard.printed(/"isStoreAway":true/);
    await waitForAlert('the database does not respond');
    await hosts.startPostgres();
  },
  testMs,
);

// This service sends the alerts, so only Prometheus can report it. The tests of infra/prometheus/alerts.yml check that rule.
it(
  'names a killed telemetry service',
  async () => {
    using dashboard = await openDashboard();
    await kill('telemetry');
    const { code, text } = await readStatus();
    expect(text).toContain(`warning ${describeMissingService('telemetry', 'node-1')}`);
    expect(text).toMatch(/^telemetry +0 +1 /m);
    expect(code).toBe(0);
    await dashboard.printed(/"missing":\["telemetry"\]/);
  },
  testMs,
);
