import { reporterPresence } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { TypedServiceBus } from '@das/messaging';
import { MemoryHub } from '@das/messaging/testing';
import { FakeClock } from '@das/testing';
import { ReporterService } from './reporter.service.js';

it('selects the first node that exports traces to send them, and the first of all nodes for alerts', async () => {
  const clock = new FakeClock();
  const hub = new MemoryHub(clock);
  let ids = 0;
  const start = async (name: string) => {
    const node = parseNodeId(name);
    const bus = new TypedServiceBus(hub.connect(), { node, service: 'telemetry' }, clock, () => `id-${(ids += 1)}`);
    const reporter = new ReporterService(
      node,
      clock,
      bus,
      name.startsWith('node') ? { OTEL_TRACES_EXPORTER: 'zipkin' } : {},
    );
    await bus.subscribe(reporterPresence, (presence) => reporter.record(presence));
    reporter.onApplicationBootstrap();
    return { name, bus, reporter };
  };
  const nodes = await Promise.all(['c1', 'c2', 'node-1', 'node-2', 'node-3'].map(start));
  const listTracers = () => nodes.filter(({ reporter }) => reporter.sendsTraces()).map(({ name }) => name);

  await clock.advanceAsync(10_000);
  expect(listTracers()).toEqual(['node-1']);
  expect(nodes.filter(({ reporter }) => reporter.isFirst()).map(({ name }) => name)).toEqual(['c1']);

  nodes[2]?.reporter.beforeApplicationShutdown();
  await clock.advanceAsync(1);
  expect(listTracers()).toEqual(['node-2']);
  await Promise.all(nodes.map(({ bus }) => bus.close()));
});
