import type { AttemptView, Environment, ExecutorExtension } from '@das/environments';
import { emptySetup, slot } from '../testing/attempt-fakes.js';
import { EnvironmentsService } from './environments.service.js';
import type { Sandboxes } from './sandboxes.js';

const sandboxes = { open: async () => emptySetup } as unknown as Sandboxes;
const ofExtension: Environment = { open: jest.fn(), mayHaveEffects: () => true };
const extension = { createEnvironment: () => ofExtension } as unknown as ExecutorExtension;
const sandboxed = { spec: {} } as AttemptView;
const inWorkspace = { spec: { workspace: { id: 'w' } } } as AttemptView;

it.each([extension, undefined])('runs a job without a workspace in a sandbox', async (workspaces) => {
  expect(await new EnvironmentsService(sandboxes, workspaces).create(sandboxed).open(slot)).toBe(emptySetup);
});

it('gives a workspace job to the extension', () => {
  expect(new EnvironmentsService(sandboxes, extension).create(inWorkspace)).toBe(ofExtension);
});

it('refuses a workspace job and its script without the extension', async () => {
  const service = new EnvironmentsService(sandboxes);
  const refusal = { failure: 'WORKSPACE_UNAVAILABLE', message: expect.stringContaining('only sandboxed jobs') };
  await expect(service.create(inWorkspace).open(slot)).rejects.toMatchObject(refusal);
  await expect(service.findParser({ environment: 'w' }, 'python')).rejects.toMatchObject(refusal);
  expect(await service.findParser({ submittedFrom: 'w' }, 'command')).toBeUndefined();
});
