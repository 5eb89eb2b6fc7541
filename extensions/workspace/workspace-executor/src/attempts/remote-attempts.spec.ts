// Tests the attempt of the executor together with this extension.
import type { Assignment, JobSpec } from '@das/contracts';
import type { RemoteSettings } from '@das/contracts/file-protocol';
import type { AttemptView } from '@das/environments';
import type { Commit } from '@das/executor-core';
import { drainEventLoop } from '@das/sandbox';
import { FakeClock, flushPromises, until } from '@das/testing';
import type { PooledWorker } from '@das/workers';
import {
  createPrintingWorker,
  createServices,
  createSilentWorker,
  createSpec,
  emptySetup,
  slot,
  startShell,
  toAssignment,
} from '../../../../../apps/executor/src/testing/attempt-fakes.js';
import { quiet } from '../../../../../apps/executor/src/testing/fixtures.js';
import { Attempt } from '../../../../../apps/executor/src/attempts/attempt.js';
import { PartFallbackError } from '../remote/attempt-file-session.js';
import { WorkspaceEnvironment } from './workspace-environment.js';

/** Returns the environments of a node that lacks the files of the submitter. */
function createRemoteEnvironments(part: object, prefetch = quiet) {
  const remotePart = { effects: { begin: quiet, end: quiet }, ...part };
  const context = {
    clock: new FakeClock(),
    createId: () => 'run-1',
    environments: { open: async () => ({ ...emptySetup, remotePart }) },
    workspaces: { findJournals: () => Promise.reject(new Error('the node has no manifest')) },
    remoteJobs: { prefetch },
  };
  return { create: (attempt: AttemptView) => new WorkspaceEnvironment(context as never, attempt) };
}

describe('a take-back', () => {
  /** Starts a remote attempt, and asks for it. The worker exits when the test calls `exit`. */
  async function askBack(remotePart: object, use: Assignment['remoteUse'] = 'trial') {
    let exit = quiet;
    const worker = createSilentWorker(quiet);
    worker.cancel = () => new Promise((resolve) => (exit = resolve));
    const part = { mustStay: false, discard: jest.fn(), begin: quiet, close: quiet, requestHint: quiet, ...remotePart };
    const environments = createRemoteEnvironments(part);
    const services = createServices(new FakeClock(), worker, { environments });
    const publish = jest.fn();
    const shell = await startShell(services, publish);
    const spec = { ...createSpec(), input: { kind: 'range', from: 0, to: 1 } } as JobSpec;
    const assignment = { ...toAssignment('map'), remoteUse: use };
    const leaderRef = { term: 1 } as never;
    shell.assign({ leaderRef, spec, assignments: [assignment] });
    await flushPromises();
    shell.stopAttempts({ leaderRef, attempts: [assignment], isTakeBack: true });
    await flushPromises();
    return { shell, publish, discard: part.discard, exit: () => (exit(), flushPromises()) };
  }

  it('is confirmed only when the worker has exited', async () => {
    const { shell, publish, discard, exit } = await askBack({});
    expect(discard.mock.calls).toEqual([[]]);
    expect(publish.mock.calls).toEqual([]);
    expect(shell.attempts.list()).toHaveLength(1);
    await exit();
    const reports = publish.mock.calls.map(([, report]) => report);
    expect(reports).toEqual([expect.objectContaining({ isTakenBack: true })]);
    // The job would count the items as repeated.
    expect(reports).not.toEqual([expect.objectContaining({ mayHaveEffects: true })]);
    expect(shell.attempts.list()).toEqual([]);
  });

  it.each([
    ['has had an effect', { mayHaveEffects: true }, 'trial'],
    ['returns its changes', { mustStay: true }, 'trial'],
    ['has no other place', {}, 'final'],
  ] as const)('is declined if the part %s', async (_, remotePart, use) => {
    const { shell, discard } = await askBack(remotePart, use);
    expect(discard).not.toHaveBeenCalled();
    expect(shell.attempts.list()).toMatchObject([{ phase: 'running', remoteProgress: { mustStay: true } }]);
  });
});

it('lets a remote node fetch the inputs of a queued part, and start it while one part returns its files', async () => {
  const prefetch = jest.fn();
  const complete = async (_commit: Commit, _worker: PooledWorker, _rows: unknown, onDetached?: () => void) => {
    await flushPromises();
    onDetached?.();
    await new Promise(quiet);
  };
  const remotePart = { complete, begin: quiet, watchItems: (pages: unknown) => pages };
  const environments = createRemoteEnvironments(remotePart, prefetch);
  const worker = createPrintingWorker();
  worker.runtime.run = async (_work, sink) => (
    await sink.addResults(1, Buffer.from('1\n')),
    { kind: 'ended', items: 1 }
  );
  const services = createServices(new FakeClock(), worker, {
    environments,
  });
  const shell = await startShell(services, quiet);
  const assignments = [1, 2, 3].map((attempt) => ({
    ...toAssignment('map'),
    attempt,
    remoteUse: 'trial',
    lines: '"a"\n',
  }));
  shell.assign({ leaderRef: { term: 1 }, spec: { ...createSpec(), input: { kind: 'blocks' } }, assignments } as never);
  const listPhases = (): string[] => shell.attempts.list().map(({ phase }) => phase);
  await until(() => listPhases()[1] === 'running');
  for (let turn = 0; turn < 20; turn += 1) await drainEventLoop();
  expect(listPhases()).toEqual(['committing', 'running', 'queued']);
  expect(prefetch.mock.calls.length).toBe(2);
});

it('names the error of the command if its files are refused, and no local node can run it', async () => {
  const settings = { folder: '/p', home: '/h', workFolders: ['/p'] } as unknown as RemoteSettings;
  const emptied = new PartFallbackError({ kind: 'unsupported', path: '/p/out', detail: 'empties a file' }, settings);
  const remotePart = { begin: quiet, requestHint: quiet, complete: () => Promise.reject(emptied) };
  async function readMessage(exit?: string): Promise<string | undefined> {
    const worker = createPrintingWorker();
    worker.runtime.run = async (_work, sink) => {
      if (exit === undefined) await sink.addResults(1, Buffer.from('1\n'));
      else await sink.addFailure(0, { code: 'COMMAND_FAILED', message: exit });
      return { kind: 'ended', items: 1 };
    };
    const services = createServices(new FakeClock(), worker, { environments: createRemoteEnvironments(remotePart) });
    const spec = { ...createSpec(), command: {}, input: { kind: 'range', from: 0, to: 1 } } as JobSpec;
    const { request } = await new Attempt(services, spec, { ...toAssignment('map'), remoteUse: 'final' }).run(slot);
    return request.failures[0]?.message;
  }
  const exit = 'the command ended with exit code 1: cat: in: No such file or directory';
  const refusal = 'an item empties a file (out), and your machine takes no part in the job';
  expect(await readMessage()).toBe(refusal);
  expect(await readMessage(exit)).toBe(`${refusal}. Before that, ${exit}`);
});
