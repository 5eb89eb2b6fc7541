import * as contracts from '@das/contracts';
import type { Operation } from '@das/contracts';
import { listAnnouncements } from '@das/store-core';
import { ModulesContainer } from '@nestjs/core';
import type { TestingModuleBuilder } from '@nestjs/testing';
import { CONNECTION } from '../database/database.module.js';
import { PoliciesRepository } from '../policies/policies.repository.js';
import { startTestApp } from '../testing/test-app.js';
import { AnnouncementsService } from './announcements.service.js';
import { WorkerCheckService } from './worker-check.service.js';

type AnyOperation = Operation<unknown, unknown>;

const isOfStore = (value: Partial<AnyOperation>): boolean =>
  value.kind === 'operation' && value.access?.to === 'authority';
const operations = (Object.entries(contracts) as [string, AnyOperation][]).filter(([, value]) => isOfStore(value));

const run = jest.fn();
const announce = jest.fn();
const raw = Buffer.from('1\n');
/** These have the fields that the rules for announcements read. */
const request = { job: 'j-1', attempt: { job: 'j-1' }, events: [] };
const reply = { outcome: 'stored', job: { spec: {} } };
/** Stands for every method that a controller calls. */
const perform = jest.fn(async () => reply);
let started: Awaited<ReturnType<typeof startTestApp>>;
let controllers: object[];

beforeAll(async () => {
  const override = (builder: TestingModuleBuilder): void => {
    builder.overrideProvider(CONNECTION).useValue({ dataSource: { destroy: jest.fn() } });
    builder.overrideProvider(PoliciesRepository).useValue({ initialize: () => [] });
    builder.overrideProvider(WorkerCheckService).useValue({ run });
    builder.overrideProvider(AnnouncementsService).useValue({ announce });
  };
  started = await startTestApp(
    { DAS_DATABASE_URL: 'postgres://das@127.0.0.1/unused', DAS_AUTHORITY: '/unused' },
    { override },
  );
  const modules = [...started.app.get(ModulesContainer).values()];
  controllers = modules.flatMap((module) => Array.from(module.controllers.values(), ({ instance }) => instance));
  const collaborator = new Proxy({}, { get: () => perform });
  for (const controller of controllers)
    for (const field of Object.keys(controller))
      if (field !== 'settings' && field !== 'bus') Reflect.set(controller, field, collaborator);
});
afterEach(() => jest.clearAllMocks());
afterAll(() => started.app.close());

// The bus calls the same handler for a request from the broker and for one from its own process.
it('gives the bus one handler for each operation of the store, and no other', () => {
  const handled = Array.from(started.handlers.keys(), ({ name }) => name);
  expect(handled.sort()).toEqual(operations.map(([, { name }]) => name).sort());
});

it('asks for the role of the sender, and verifies the object of a worker', async () => {
  run.mockImplementation((_operation, _request, _sender, next) => next());
  await started.request<unknown, unknown>(contracts.sealObject, { verify: false }, raw, 'worker-1');
  expect(perform.mock.calls).toEqual([['worker-1'], [{ verify: true }]]);
});

describe.each(operations)('%s', (name, operation) => {
  it('has a handler of the same name, so that a search finds it', () => {
    expect(controllers.filter((controller) => name in controller)).toHaveLength(1);
  });

  it('neither runs nor announces anything if the check refuses the sender', async () => {
    const refusal = new Error('refused');
    run.mockRejectedValue(refusal);
    await expect(started.request(operation, request, raw, 'worker-1')).rejects.toBe(refusal);
    expect(run.mock.calls).toEqual([[operation, request, 'worker-1', expect.any(Function)]]);
    expect(perform).not.toHaveBeenCalled();
    expect(announce).not.toHaveBeenCalled();
  });

  it('runs, and then announces its changes, if the check accepts the sender', async () => {
    run.mockImplementation((_operation, _request, _sender, next) => next());
    await started.request(operation, request, raw, 'worker-1');
    expect(perform).toHaveBeenCalled();
    expect(announce.mock.calls).toEqual([[listAnnouncements(operation, request, reply), raw, false]]);
  });
});
