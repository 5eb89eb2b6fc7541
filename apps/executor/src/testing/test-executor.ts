import { parseNodeId } from '@das/kernel';
import { TypedServiceBus, connectNats } from '@das/messaging';
import { type RunningService, type ServiceDefinition, SystemClock, createId, startService } from '@das/platform';
import { service } from '../service.js';
import { node, quietLog } from './fixtures.js';

interface NatsAddress {
  readonly url: string;
  readonly token: string;
}

/** Connects a fake service to the executor under test. */
export async function connectFake({ url, token }: NatsAddress, name: string, at = parseNodeId('stand-in')) {
  const bus = await connectNats({ url, token, name });
  return new TypedServiceBus(bus, { node: at, service: name }, new SystemClock(), createId);
}

/** Starts only the executor, with two slots. */
export function startExecutor(
  { url, token }: NatsAddress,
  settings: Readonly<Record<string, string | undefined>>,
  log = quietLog,
  extensions: ServiceDefinition['extensions'] = [],
): Promise<RunningService> {
  const env = { DAS_NODE: node, DAS_NATS_URL: url, DAS_NATS_TOKEN: token, DAS_SLOTS: '2', DAS_SANDBOX_START: 'lazy' };
  return startService(
    { ...service, extensions },
    { ...env, PATH: '/usr/local/bin:/usr/bin:/bin', ...settings },
    { log },
  );
}
