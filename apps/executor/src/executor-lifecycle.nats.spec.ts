// @tier ci
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { assignParts, attemptFinished, executorHeartbeat, jobDefaults } from '@das/contracts';
import { ExecutorExtension } from '@das/environments';
import { parseNodeId } from '@das/kernel';
import { TypedServiceBus } from '@das/messaging';
import { ObjectCache } from '@das/objects';
import type { RunningService } from '@das/platform';
import { natsServer, until } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { JobLogsService } from './output/job-logs.service.js';
import { JobBundles } from './code/job-bundles.js';
import { PackageLayers } from './code/package-layers.js';
import { StartMarkers } from './commands/start-markers.js';
import { Outbox } from './output/outbox.js';
import { FakeStore } from './testing/fake-store.js';
import { createAssignment, node, quietLog } from './testing/fixtures.js';
import { connectFake, startExecutor } from './testing/test-executor.js';
import { WorkersService } from './workers/workers.service.js';

const nats = natsServer();
const steps: string[] = [];
const errors: string[] = [];
let running: RunningService | undefined;
let home: string;

const extension = { disconnect: () => Promise.resolve(), close: () => Promise.resolve() };
const providers = [{ provide: ExecutorExtension, useValue: extension }];
const extensionModule = { module: class ExtensionModule {}, global: true, providers, exports: providers };

type Method = (...args: never[]) => unknown;

/** Calls `act` instead of a method. It gets a function that calls the method itself. */
function intercept<T extends object>(owner: T, name: keyof T, act: (call: () => unknown, args: never[]) => unknown) {
  const original = owner[name] as Method;
  jest.spyOn(owner as Record<string, Method>, name as string).mockImplementation(function (this: T, ...args) {
    return act(() => original.apply(this, args), args);
  });
}

/** Records when a method is called, and when it has finished. */
function record<T extends object>(step: string, owner: T, name: keyof T): void {
  intercept(owner, name, (call) => {
    steps.push(step);
    const result = call();
    if (result instanceof Promise) return result.finally(() => steps.push(`${step}: done`));
    steps.push(`${step}: done`);
    return result;
  });
}

function recordMessages(): void {
  intercept(TypedServiceBus.prototype, 'publish', (call, [message, body]: unknown[]) => {
    const { draining, outcome } = body as { draining?: boolean; outcome?: string };
    const step = message === executorHeartbeat ? `heartbeat${draining ? ' (draining)' : ''}` : `report ${outcome}`;
    // A slow machine sends more heartbeats.
    if ((message === executorHeartbeat || message === attemptFinished) && !steps.includes(step)) steps.push(step);
    return call();
  });
  intercept(TypedServiceBus.prototype, 'handle', (call, [operation]: unknown[]) => {
    if (operation === assignParts) steps.push('accept assignments');
    return call();
  });
}

const inTurn = (...names: string[]): string[] => names.flatMap((name) => [name, `${name}: done`]);
const listSteps = (pattern: RegExp): string[] => steps.filter((step) => pattern.test(step));

async function start(settings: Record<string, string> = {}): Promise<void> {
  const log = { ...quietLog, error: (_: unknown, message: string) => void errors.push(message) };
  running = await startExecutor(nats(), { DAS_HOME: home, DAS_SANDBOX: 'none', ...settings }, log, [extensionModule]);
}

beforeEach(() => {
  needs('python');
  home = createTestFolder();
  steps.length = 0;
  errors.length = 0;
  record('open workers', WorkersService.prototype, 'onModuleInit');
  record('open input files', ObjectCache.prototype, 'open');
  record('open code', PackageLayers.prototype, 'open');
  record('open markers', StartMarkers.prototype, 'open');
  record('open outbox', Outbox.prototype, 'open');
  record('start outbox', Outbox.prototype, 'start');
  record('close outbox', Outbox.prototype, 'close');
  record('disconnect extension', extension, 'disconnect');
  record('flush logs', JobLogsService.prototype, 'flush');
  record('close workers', WorkersService.prototype, 'close');
  record('close bundles', JobBundles.prototype, 'close');
  record('close extension', extension, 'close');
  record('close bus', TypedServiceBus.prototype, 'close');
  recordMessages();
});
afterEach(async () => {
  await running?.close();
  running = undefined;
  jest.restoreAllMocks();
});

describe('the start of the executor', () => {
  it('opens everything before the first heartbeat and assignment', async () => {
    await start();
    expect(steps).toEqual([
      ...inTurn('open workers', 'open input files', 'open code', 'open markers', 'open outbox', 'start outbox'),
      'heartbeat',
      'accept assignments',
    ]);
  });

  it.each([
    ['a variable for jobs', { DAS_SCRIPT_ENV: 'ABSENT' }, /^the node must pass ABSENT to jobs/, inTurn('open workers')],
    ['its Python', { DAS_PYTHON: '/absent/python' }, /\/absent\/python/, inTurn('open workers')],
  ])('opens nothing else if the node lacks %s', async (_, settings, message, opened) => {
    await expect(start(settings)).rejects.toThrow(message);
    expect(listSteps(/^(open|start|heartbeat|accept)/)).toEqual(opened);
    expect(errors).toEqual([]);
  });

  it.each([
    ['the cache of input files', `code/${node}/objects`],
    ['the cache of packages', `code/${node}/packages`],
    ['the folder of start markers', `commands/${node}`],
  ])('stops the workers again if it cannot create %s', async (_, path) => {
    mkdirSync(join(home, path, '..'), { recursive: true });
    writeFileSync(join(home, path), '');
    await expect(start()).rejects.toThrow(path);
    expect(listSteps(/^(close workers|close bus|open outbox|heartbeat|accept)/)).toEqual(
      inTurn('close workers', 'close bus'),
    );
    expect(errors).toEqual([]);
  });
});

describe('the shutdown of the executor', () => {
  it('returns its attempts first, and closes the workers before their files, and the bus last', async () => {
    const store = new FakeStore();
    const peer = await connectFake(nats(), 'results-store');
    await store.open(peer);
    await start();
    // The attempt waits for its code until the service stops.
    store.away = true;
    const assignment = createAssignment({ kind: 'main' });
    await peer.request(assignParts, createRequest(store, assignment), { node });
    await until(() => store.calls.seen.length > 0);
    steps.length = 0;
    await running?.close();
    expect(listSteps(/^(?!heartbeat$|disconnect extension: done)/)).toEqual([
      'heartbeat (draining)',
      'report abandoned',
      ...inTurn('close outbox'),
      'disconnect extension',
      ...inTurn('flush logs'),
      ...inTurn('close workers', 'close bundles', 'close extension', 'close bus'),
    ]);
    await peer.close();
  });

  it('stops the workers while the extension disconnects, and waits for both', async () => {
    await start();
    jest.mocked(extension.disconnect).mockImplementation(async () => {
      await until(() => steps.includes('close workers: done'));
      steps.push('disconnect extension: done');
    });
    await running?.close();
    expect(listSteps(/^(close workers|disconnect extension|close bundles): done/)).toEqual([
      'close workers: done',
      'disconnect extension: done',
      'close bundles: done',
    ]);
  });
});

function createRequest(store: FakeStore, assignment: ReturnType<typeof createAssignment>) {
  const spec = {
    job: assignment.job,
    name: 'test',
    language: 'python',
    filename: 'job.py',
    code: store.code('def main(): pass\n'),
    contact: node,
    functions: { split: false, map: false, combine: false, reduce: false, gather: false, main: true },
    input: { kind: 'none' },
    params: {},
    options: jobDefaults,
    traceparent: '00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01',
  } as const;
  return { leaderRef: { term: 1, leader: parseNodeId('stand-in'), writeSeq: 1 }, spec, assignments: [assignment] };
}
