import { attemptFinished, clusterStatus, coordinator, executorHeartbeat, serviceLog } from '@das/contracts';
import { type JobId, type PartId, parseNodeId } from '@das/kernel';
import { TypedServiceBus } from '@das/messaging';
import { MemoryEventLog, MemoryHub } from '@das/messaging/testing';
import { ConfigError, type LogFields, type Logger, type RunningService, StartError, startService } from '@das/platform';
import { FakeClock, flushPromises } from '@das/testing';
import { startTestServer } from '@das/testing/http';
import { service } from './service.js';
import { createHeartbeat } from './testing/heartbeat.js';

interface Line {
  readonly level: string;
  readonly fields: LogFields;
  readonly message: string;
}

describe('the telemetry service', () => {
  const a = parseNodeId('node-a');
  const b = parseNodeId('node-b');
  let clock: FakeClock;
  let hub: MemoryHub;
  let bus: TypedServiceBus;
  let lines: Line[];
  const running: RunningService[] = [];
  let ids = 0;

  const recordAt = (level: string) => (fields: LogFields, message: string) =>
    void lines.push({ level, fields, message });
  const log: Logger = {
    debug: recordAt('debug'),
    info: recordAt('info'),
    warn: recordAt('warn'),
    error: recordAt('error'),
  };

  async function start(env: Record<string, string> = {}): Promise<RunningService> {
    const transport = { bus: hub.connect(), events: new MemoryEventLog() };
    const started = await startService(service, { DAS_NODE: a, ...env }, { transport, clock, log });
    running.push(started);
    return started;
  }

  beforeEach(() => {
    clock = new FakeClock();
    hub = new MemoryHub(clock);
    lines = [];
    bus = new TypedServiceBus(hub.connect(), { node: a, service: 'executor' }, clock, () => `id-${(ids += 1)}`);
  });
  afterEach(async () => {
    await Promise.all(running.splice(0).map((service) => service.close()));
    await bus.close();
  });

  const url = (): string =>
    String(lines.find((line) => line.message.startsWith('metrics are available at'))?.fields['url']);

  it('returns the latest heartbeat of every node', async () => {
    await start();
    bus.publish(executorHeartbeat, createHeartbeat(a));
    bus.publish(executorHeartbeat, createHeartbeat(b));
    await clock.advanceAsync(500);
    const { nodes } = (await bus.request(clusterStatus, {})).body;
    expect(nodes.map((status) => [status.node, status.agoMs])).toEqual([
      [a, 500],
      [b, 500],
    ]);
    await clock.advanceAsync(60_000);
    expect((await bus.request(clusterStatus, {})).body.nodes).toEqual([]);
  });

  it('logs warnings of other nodes at level info, so that they are not published again', async () => {
    await start();
    for (const node of [a, b])
      bus.publish(serviceLog, { node, service: 'executor', level: 'error', message: `from ${node}`, at: 1 });
    await flushPromises();
    expect(lines.find((line) => line.message === `from ${b}`)).toMatchObject({
      level: 'info',
      fields: { origin: `${b}/executor`, severity: 'error' },
    });
    expect(lines.find((line) => line.message === `from ${a}`)?.level).toBe('debug');
    expect(lines.filter((line) => line.level === 'warn' || line.level === 'error')).toEqual([]);
  });

  it('serves metrics to Prometheus if a port is set', async () => {
    const started = await start({ DAS_METRICS_PORT: '0' });
    bus.publish(executorHeartbeat, createHeartbeat(a));
    bus.publish(coordinator, { leader: b, term: 7, resigned: false, trustMs: 1 });
    const attempt = { job: 'j' as JobId, generation: 1, part: 'map:0-1' as PartId, attempt: 1 };
    const done = { kind: 'map', outcome: 'committed', items: 10, busyMs: 1_500, children: [], failed: [] } as const;
    bus.publish(attemptFinished, { attempt, node: a, ...done, children: [], failed: [] });
    await flushPromises();
    const response = await fetch(url());
    expect(response.headers.get('content-type')).toContain('version=0.0.4');
    const text = await response.text();
    expect(text).toContain('das_executor_slots{node="node-a"} 2\n');
    expect(text).toContain('das_election_term{node="node-a"} 7\n');
    expect(text).toContain('das_jobs_attempts_finished_total{node="node-a",outcome="committed",kind="map"} 1\n');
    expect(text).toContain('das_jobs_attempts_busy_seconds_total{node="node-a",kind="map"} 1.5\n');
    expect((await fetch(url().replace('/metrics', '/'))).status).toBe(404);
    await started.close();
    await expect(fetch(url())).rejects.toThrow();
  });

  it('opens no port by default', async () => {
    await start();
    expect(url()).toBe('undefined');
  });

  it('throws StartError if the port is in use', async () => {
    const { port } = new URL(await startTestServer(() => undefined));
    const fault = await start({ DAS_METRICS_PORT: port }).catch((error: unknown) => error);
    expect(fault).toBeInstanceOf(StartError);
    expect((fault as StartError).hint).toContain('DAS_METRICS_PORT');
  });

  it.each([
    [{ DAS_METRICS_PORT: '99999' }, 'DAS_METRICS_PORT'],
    [{ OTEL_METRIC_EXPORT_INTERVAL: '1' }, 'OTEL_METRIC_EXPORT_INTERVAL'],
  ])('rejects invalid settings: %j', async (env, name) => {
    const fault = await start(env).catch((error: unknown) => error);
    expect(fault).toBeInstanceOf(ConfigError);
    expect((fault as ConfigError).message).toContain(name);
  });
});
