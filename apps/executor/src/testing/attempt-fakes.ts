import { type Assignment, type JobSpec, type PartKind, jobDefaults } from '@das/contracts';
import { type AttemptView, type Environment, type Slot, type WorkerSetup, noMask } from '@das/environments';
import { parseJobId } from '@das/kernel';
import { MemoryEventLog } from '@das/messaging/testing';
import { testNodeLimits } from '@das/sandbox/testing';
import type { FakeClock } from '@das/testing';
import type { LogListener, PooledWorker, RunResult } from '@das/workers';
import { AttemptServices } from '../attempts/attempt-services.js';
import { ExecutorShell } from '../attempts/executor-shell.js';
import { Contact } from '../attempts/contact.js';
import { PartResultsFactory } from '../attempts/parts/part-results.factory.js';
import { SharedWorkers } from '../attempts/places/shared-workers.service.js';
import { ScriptLoader } from '../attempts/script-loader.js';
import { RecentAborts } from '../attempts/stopping/recent-aborts.js';
import { WorkerLogs } from '../attempts/worker-logs.js';
import type { EnvironmentsService } from '../environments/environments.service.js';
import { JobLogsService } from '../output/job-logs.service.js';
import { OutputBudget } from '../output/output.js';
import type { WorkersService } from '../workers/workers.service.js';
import { createAssignment, node, quiet, quietLog } from './fixtures.js';

export const slot: Slot = { index: 0, mayFree: () => false, free: quiet };
export const emptySetup: WorkerSetup = { binding: {}, script: {}, mask: noMask };
const job = parseJobId('j');

/** A worker whose script prints one line and then ends. */
export function createPrintingWorker(): PooledWorker {
  let listener: LogListener | undefined;
  const worker: Partial<PooledWorker> = {
    loaded: true,
    kill: quiet,
    gone: Promise.resolve({ code: 0, signal: null }),
    readLimitHits: async () => ({ memory: false, processes: false }),
    set onPrint(heard: LogListener | undefined) {
      listener = heard;
    },
    runtime: {
      ready: Promise.resolve(),
      waitsForUs: false,
      places: undefined as never,
      readPosition: () => ({ item: 0, counter: 0 }),
      requestStop: quiet,
      readBegunEnd() {
        const { item = 0, startedUpTo = item + 1 } = this.readPosition();
        return startedUpTo;
      },
      haltPart: quiet,
      setLease: quiet,
      readRecords: () => Buffer.alloc(0),
      cutRun: quiet,
      inspect: async () => ({}),
      load: async () => undefined,
      run: async () => {
        listener?.('stdout', 'hello\n');
        return { kind: 'ended', items: 0 };
      },
    },
    process: { pid: 1 } as PooledWorker['process'],
  };
  return worker as PooledWorker;
}

/** A worker whose script makes no progress. It exits when it is killed or cancelled. */
export function createSilentWorker(killed: () => void): PooledWorker {
  let gone: (end: RunResult) => void = quiet;
  const worker = createPrintingWorker();
  const end = () => gone({ kind: 'gone', exit: { code: null, signal: 'SIGTERM' } });
  worker.kill = () => {
    killed();
    end();
  };
  worker.cancel = async () => worker.kill();
  worker.runtime.run = () => new Promise<RunResult>((resolve) => (gone = resolve));
  return worker;
}

/** A store that confirms every attempt. */
const confirming = { askUntilReply: async () => ({ body: { outcome: 'staged' }, raw: new Uint8Array() }) };

/** The fakes that a test can replace. */
interface Fakes {
  readonly pools?: object;
  readonly locks?: object;
  readonly logs?: JobLogsService;
  readonly environments?: { create(attempt: AttemptView): Environment };
}

/** Returns the real providers of an attempt, over a fake store, fake code and a pool with one worker. */
export function createServices(clock: FakeClock, worker: PooledWorker, fakes: Fakes = {}): AttemptServices {
  const {
    pools = { gpus: 0, acquire: async () => worker, release: quiet },
    logs = new JobLogsService(new MemoryEventLog(), clock, quietLog),
    environments = { create: () => ({ open: async () => emptySetup, mayHaveEffects: () => false }) },
  } = fakes;
  const createId = () => 'run-1';
  const unused = undefined as never;
  const workers = { node, pools, limits: testNodeLimits, slots: 4, sandbox: {} } as WorkersService;
  const code = { ensure: async () => undefined, take: async () => ({ text: '', release: quiet }) };
  const store = confirming as never;
  const budget = new OutputBudget(1);
  return new AttemptServices(
    clock,
    store,
    unused,
    unused,
    environments as EnvironmentsService,
    new Contact(clock, { connected: true } as never, store),
    new RecentAborts(clock),
    workers,
    new ScriptLoader(node, clock, code as never, unused),
    unused,
    new WorkerLogs(node, clock, createId, logs, unused, {} as never, quietLog),
    new PartResultsFactory(
      clock,
      createId,
      workers,
      store,
      budget,
      unused,
      logs,
      fakes.locks as never,
      unused,
      unused,
      unused,
    ),
    new SharedWorkers(clock, workers, unused, unused, unused),
  );
}

/** Starts a shell with one slot. */
export async function startShell(services: AttemptServices, publish: () => void): Promise<ExecutorShell> {
  const bus = { publish, subscribe: async () => quiet } as never;
  const withOneSlot = { ...services, workers: { ...services.workers, slots: 1 } as WorkersService };
  const terms = { read: () => 1 } as never;
  const outbox = { open: async () => [], start: quiet, drop: quiet } as never;
  const shell = new ExecutorShell(node, bus, quietLog, withOneSlot, {} as never, terms, outbox, new OutputBudget(1));
  await shell.onModuleInit();
  return shell;
}

export const createSpec = (timeoutMs?: number): JobSpec =>
  ({
    job,
    code: 'c',
    filename: 'job.py',
    params: {},
    input: { kind: 'none' },
    functions: {},
    options: { ...jobDefaults, timeoutMs },
  }) as unknown as JobSpec;

export const toAssignment = (kind: PartKind, to = 1): Assignment =>
  createAssignment({
    kind,
    to,
  });
