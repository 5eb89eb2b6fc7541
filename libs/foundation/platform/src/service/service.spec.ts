import { defineOperation, defineHealth, serviceLog } from '@das/contracts';
import { type NodeId, parseNodeId } from '@das/kernel';
import { HandlesRequest, TypedServiceBus, connectNats } from '@das/messaging';
import { MemoryEventLog, MemoryHub } from '@das/messaging/testing';
import { FakeClock, natsServer, flushPromises } from '@das/testing';
import { Controller, Get, Inject, Module } from '@nestjs/common';
import { createServer } from 'node:net';
import { z } from 'zod';
import { createId } from '../ids.js';
import { type ProcessHost, runMain } from './run-main.js';
import { READINESS, type ServiceDefinition } from './service.js';
import { NODE_ID, createSettings } from './settings.js';
import { startService } from './start-service.js';

const greet = defineOperation('jobs.greet', z.object({ name: z.string() }), z.object({ text: z.string() }));

class GreeterSettings extends createSettings(z.object({ DAS_TEST_SUFFIX: z.string().max(1).default('') })) {}

@Controller()
class Greeter {
  constructor(
    @Inject(NODE_ID) private readonly node: NodeId,
    private readonly settings: GreeterSettings,
  ) {}
  @HandlesRequest(greet)
  greet({ name }: { name: string }): { text: string } {
    return { text: `${name} from ${this.node}${this.settings.DAS_TEST_SUFFIX}` };
  }
  @Get('hello')
  hello(): string {
    return 'hello';
  }
}

let reasons: string[] = [];
@Module({
  controllers: [Greeter],
  providers: [GreeterSettings, { provide: READINESS, useValue: () => reasons }],
})
class GreeterModule {}

const definition: ServiceDefinition = { name: 'executor', getModule: () => GreeterModule };
const silent = { debug: () => undefined, info: () => undefined, warn: () => undefined, error: () => undefined };

beforeEach(() => {
  reasons = [];
});

const open: { close(): Promise<void> }[] = [];
afterEach(async () => {
  for (const opened of open.splice(0)) await opened.close();
});

/** Starts a service and a client that are connected by an in-memory message bus. */
async function startInMemory(env: Record<string, string> = {}, used: ServiceDefinition = definition) {
  const hub = new MemoryHub(new FakeClock());
  const service = await startService(
    used,
    { DAS_NODE: 'n1', ...env },
    { transport: { bus: hub.connect(), events: new MemoryEventLog() }, log: silent },
  );
  open.push(service);
  const caller = new TypedServiceBus(
    hub.connect(),
    { node: parseNodeId('n1'), service: 'test' },
    new FakeClock(),
    createId,
  );
  return { service, caller, hub };
}

describe('startService', () => {
  it('handles requests with the controllers of the module and injects what the platform provides', async () => {
    const { service, caller } = await startInMemory();
    expect((await caller.request(greet, { name: 'Ada' })).body).toEqual({ text: 'Ada from n1' });
    expect(service.url).toBeUndefined();
    await service.close();
    await expect(caller.request(greet, { name: 'x' }, { timeoutMs: 0 })).rejects.toMatchObject({
      code: 'SERVICE_UNAVAILABLE',
    });
  });

  it('injects typed settings, and does not start if one of them is not valid', async () => {
    const { caller } = await startInMemory({ DAS_TEST_SUFFIX: '!' });
    expect((await caller.request(greet, { name: 'Ada' })).body).toEqual({ text: 'Ada from n1!' });
    await expect(startInMemory({ DAS_TEST_SUFFIX: 'long' })).rejects.toThrow(/^DAS_TEST_SUFFIX: .*\(given: "long"\)$/);
  });

  it('reports its health on the bus, with the reasons of the module', async () => {
    const { service, caller } = await startInMemory();
    const health = defineHealth('executor');
    expect((await caller.request(health, {})).body).toMatchObject({
      service: 'executor',
      ready: true,
      reasons: [],
      pid: process.pid,
    });
    reasons = ['the database is unavailable'];
    expect((await caller.request(health, {})).body).toMatchObject({
      ready: false,
      reasons: ['the database is unavailable'],
    });
    await service.close();
  });

  it('does not start while another node has its name', async () => {
    const { service, hub } = await startInMemory();
    const startTwin = () =>
      startService(
        definition,
        { DAS_NODE: 'n1' },
        { transport: { bus: hub.connect(), events: new MemoryEventLog() }, log: silent },
      );
    await expect(startTwin()).rejects.toThrow('the cluster already has a node with the name n1');
    await service.close();
    open.push(await startTwin());
  });

  it('reports its health by HTTP if a port is set', async () => {
    const taken = createServer();
    const free = (): Promise<void> => new Promise((resolve) => taken.close(() => resolve()));
    open.push({ close: free });
    const port = await new Promise<number>((resolve) => {
      taken.listen(0, '127.0.0.1', () => resolve((taken.address() as { port: number }).port));
    });
    await expect(startInMemory({ DAS_HEALTH_PORT: String(port) })).rejects.toMatchObject({
      message: `port ${port} on 127.0.0.1 is in use`,
      hint: expect.stringContaining('DAS_HEALTH_PORT') as string,
    });
    await free();

    const { service, hub } = await startInMemory({ DAS_HEALTH_PORT: String(port) });
    const get = async (path: string) => {
      const response = await fetch(`http://127.0.0.1:${port}${path}`);
      return [response.status, await response.json()];
    };
    expect(await get('/health/live')).toEqual([200, { live: true }]);
    expect(await get('/health/ready')).toEqual([200, { ready: true, reasons: [] }]);
    hub.stop();
    expect(await get('/health/ready')).toEqual([503, { ready: false, reasons: ['the message bus is not connected'] }]);
    expect((await get('/other'))[0]).toBe(404);
    hub.start();
    await service.close();
    await expect(get('/health/live')).rejects.toThrow();
  });

  it('serves HTTP and the bus if the definition has `http`', async () => {
    const { service, caller } = await startInMemory(
      {},
      { ...definition, getHttpAddress: () => ({ host: '127.0.0.1', port: 0 }) },
    );
    expect(await (await fetch(`${service.url}/hello`)).text()).toBe('hello');
    expect((await caller.request(greet, { name: 'Ada' })).body).toEqual({ text: 'Ada from n1' });
    const port = Number(new URL(service.url ?? '').port);
    const again = startInMemory({}, { ...definition, getHttpAddress: () => ({ host: '127.0.0.1', port }) });
    await expect(again).rejects.toThrow(`port ${port} on 127.0.0.1 is in use`);
    await service.close();
    await expect(fetch(`${service.url}/hello`)).rejects.toThrow();
  });

  it('closes the bus if the module fails', async () => {
    const hub = new MemoryHub(new FakeClock());
    const bus = hub.connect();
    const broken: ServiceDefinition = { name: 'executor', getModule: () => Promise.reject(new Error('no module')) };
    const starting = startService(
      broken,
      { DAS_NODE: 'n1' },
      { transport: { bus, events: new MemoryEventLog() }, log: silent },
    );
    await expect(starting).rejects.toThrow('no module');
    expect(bus.connected).toBe(false);
  });

  it('publishes its warnings to the cluster', async () => {
    const hub = new MemoryHub(new FakeClock());
    const clock = new FakeClock();
    const subscriber = new TypedServiceBus(
      hub.connect(),
      { node: parseNodeId('n2'), service: 'test' },
      clock,
      createId,
    );
    const received: unknown[] = [];
    await subscriber.subscribe(serviceLog, (body) => received.push(body));
    const written: string[] = [];
    const stderr = jest.spyOn(process.stderr, 'write').mockImplementation((text) => written.push(String(text)) > 0);
    const warning: ServiceDefinition = {
      name: 'telemetry',
      getModule: ({ log }) => {
        log.warn({}, 'disk is full');
        return { module: GreeterModule };
      },
    };
    const env = { DAS_NODE: 'n1', DAS_LOG_LEVEL: 'error' };
    const service = await startService(warning, env, {
      transport: { bus: hub.connect(), events: new MemoryEventLog() },
      clock,
    });
    await flushPromises();
    stderr.mockRestore();
    expect(received).toMatchObject([{ node: 'n1', service: 'telemetry', level: 'warn', message: 'disk is full' }]);
    await service.close();
  });
});

describe('over NATS', () => {
  const server = natsServer();

  it('connects, handles requests, and stops handling them when it is closed', async () => {
    const env = { DAS_NODE: 'n1', DAS_NATS_URL: server().url, DAS_NATS_TOKEN: server().token };
    const service = await startService(definition, env, { log: silent });
    open.push(service);
    const bus = await connectNats({ url: server().url, token: server().token, name: 'test' });
    open.push(bus);
    const plain = await bus.connection.request(`${greet.subject}.me`, '{"name":"Ada"}', { timeout: 20_000 });
    expect(plain.json()).toEqual({ text: 'Ada from n1' });
    await service.close();
    await expect(bus.connection.request(`${greet.subject}.me`, '{}', { timeout: 5_000 })).rejects.toThrow();
  });

  it('waits for a server that is still starting', async () => {
    await server().stop();
    const env = { DAS_NODE: 'n1', DAS_NATS_URL: server().url, DAS_NATS_TOKEN: server().token };
    const starting = startService(definition, env, { log: silent });
    await server().restart();
    await (await starting).close();
  });

  it('tries again if a busy server has waited too long for the token', async () => {
    const busy = createServer((socket) => {
      socket.on('error', () => undefined).once('data', () => socket.end("-ERR 'Authentication Timeout'\r\n"));
      socket.write('INFO {"version":"2.10.0","auth_required":true,"headers":true}\r\n');
    });
    await new Promise<void>((resolve) => busy.listen(0, '127.0.0.1', resolve));
    const DAS_NATS_URL = `nats://127.0.0.1:${(busy.address() as { port: number }).port}`;
    const { lines } = await main({ DAS_NODE: 'n1', DAS_CONNECT_TIMEOUT_MS: '100', DAS_NATS_URL }).finally(() =>
      busy.close(),
    );
    expect(lines).toEqual([expect.stringContaining('tried for 0.1 s')]);
  });

  it('reports in one line why it does not start, and exits with the code for that reason', async () => {
    const bare = { DAS_NODE: 'n1', DAS_CONNECT_TIMEOUT_MS: '100' };
    expect(await main({ ...bare, DAS_NATS_URL: 'nats://127.0.0.1:1' })).toEqual({
      code: 1,
      lines: [
        expect.stringMatching(
          /^executor could not start: cannot reach NATS at nats:\/\/127\.0\.0\.1:1 \(.*; tried for 0\.1 s\); start nats-server there, or set DAS_NATS_URL.*$/,
        ),
      ],
    });
    expect(await main({ ...bare, DAS_NATS_URL: server().url, DAS_NATS_TOKEN: 'wrong' })).toEqual({
      code: 1,
      lines: [expect.stringMatching(/rejected the token.*DAS_TOKEN_FILE/)],
    });
    const { code, lines } = await main({ DAS_NODE: 'a b', DAS_LOG_LEVEL: 'loud' });
    expect(code).toBe(2);
    expect(lines.join('\n').split('\n')).toEqual([
      'executor could not start because of invalid settings:',
      expect.stringContaining('DAS_NODE') as string,
      expect.stringContaining('DAS_LOG_LEVEL') as string,
      expect.stringContaining('docs/reference/settings.md') as string,
    ]);
  });

  it.each([[1], [2]])(
    'stops after a signal during or after the start, and at once after a second signal (%i)',
    async (signals) => {
      // A fake exit ends no service, so the previous one may still hold its name.
      const toEnv = (name: string) => ({
        DAS_NODE: `${name}-${signals}`,
        DAS_NATS_URL: server().url,
        DAS_NATS_TOKEN: server().token,
        DAS_LOG_LEVEL: 'error',
      });
      const code = signals === 1 ? 0 : 1;
      expect(await main(toEnv('during'), { during: signals })).toEqual({ code, lines: [] });
      expect(await main(toEnv('after'), { after: signals })).toEqual({ code, lines: [] });
    },
  );
});

/** Runs {@link runMain} with a fake process and the given number of signals. Resolves at the first exit. */
async function main(
  env: Record<string, string>,
  signals: { readonly during?: number; readonly after?: number } = {},
): Promise<{ code: number; lines: string[] }> {
  const lines: string[] = [];
  let signal = (): void => undefined;
  const exited = new Promise<number>((resolve) => {
    const host: ProcessHost = {
      env,
      exit: resolve,
      printError: (line) => void lines.push(line),
      onSignal: (listener) => {
        signal = listener;
        for (let n = 0; n < (signals.during ?? 0); n += 1) listener();
      },
    };
    void runMain(definition, host).then(() => {
      for (let n = 0; n < (signals.after ?? 0); n += 1) signal();
    });
  });
  return { code: await exited, lines };
}
