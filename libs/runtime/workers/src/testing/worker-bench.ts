import { chmod, mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { findProgram } from '@das/platform/basics';
import type { Clock } from '@das/kernel';
import { SystemClock, createId } from '@das/platform';
import {
  type NodeLimits,
  DirectLauncher,
  WorkerReaper,
  getProbeUid,
  Scratch,
  type FoundPython,
  findPython,
  ForkServerLauncher,
  LandlockSandbox,
  BubblewrapSandbox,
  type Launcher,
  type WorkerGpu,
} from '@das/sandbox';
import { testNodeLimits } from '@das/sandbox/testing';
import { needs } from '@das/testing/run';
import type { Runtime } from '../ports/runtime.js';
import { GpuAllocator } from '../pool/gpu-allocator.js';
import { WorkerPool } from '../pool/worker-pool.js';
import { PythonRuntime } from '../python/python-runtime.js';
import { getWorkerModules } from '../python/worker-files.js';

export const uidBase = 64_000;

/** How workers are started: as a new interpreter, as a fork of a running one, in a bubblewrap sandbox, or restricted by Landlock. */
export type LaunchMode = 'exec' | 'fork' | 'bwrap' | 'bwrap without /proc' | 'landlock';
/** The modes in which most tests run. `bwrap without /proc` is omitted, because it only removes the folder /proc from `bwrap`. */
export const launchModes: readonly LaunchMode[] = ['exec', 'fork', 'bwrap', 'landlock'];

/** A pool of real workers in a temporary folder, for tests. */
export interface WorkerBench {
  readonly pool: WorkerPool;
  readonly reaper: WorkerReaper;
  readonly folder: string;
  /** The errors of workers that could not be started. */
  readonly faults: readonly unknown[];
  /** Returns the names of the workers' private folders that exist now. */
  folders(): Promise<string[]>;
  close(): Promise<void>;
}

export interface BenchOptions {
  readonly slots?: number;
  readonly limits?: Partial<NodeLimits>;
  readonly how?: LaunchMode;
  readonly runtime?: Runtime;
  readonly gpus?: readonly WorkerGpu[];
  /** Additional folders that workers can read. */
  readonly reads?: readonly string[];
}

/** Opens a pool. Skips the current test, or the tests of the current hook, if the machine lacks a program for its workers. */
export async function workerBench(more: BenchOptions = {}): Promise<WorkerBench> {
  needs('python');
  if (more.how?.startsWith('bwrap')) needs('bubblewrap');
  const clock = new SystemClock();
  const folder = await mkdtemp(join(tmpdir(), 'das-bench-'));
  await chmod(folder, 0o711);
  const uid = process.getuid?.() === 0 ? getProbeUid(uidBase) : undefined;
  const python = await findPython({ chosen: undefined, path: '/usr/local/bin:/usr/bin', uid, clock });
  const faults: unknown[] = [];
  const reaper = new WorkerReaper(python.path, uidBase, folder, { clock, onUnbounded: () => undefined });
  const { launcher, end } = launcherFor(more.how ?? 'exec', { python, root: folder, clock }, more.reads ?? []);
  const pool = new WorkerPool({
    // When a job takes a fresh worker, the pool immediately starts a new one. With the default pause, tests would have to wait, because
    // they use the system clock.
    takenMs: 0,
    clock,
    createId,
    reaper,
    slots: more.slots ?? 1,
    gpus: new GpuAllocator(more.gpus ?? []),
    // Without root, the threads that other tests start later count too.
    limits: { ...testNodeLimits, processes: 1_024, ...more.limits },
    runtime: more.runtime ?? new PythonRuntime(python.path),
    launcher,
    scratch: new Scratch(folder),
    onFault: (error) => void faults.push(error),
  });
  const close = async (): Promise<void> => {
    await pool.close();
    await end();
    await reaper.close();
    await rm(folder, { recursive: true, force: true });
  };
  try {
    // The first use makes the pool start its fresh workers.
    await pool.inspect({ language: 'python', filename: 'empty.js', text: '' });
  } catch (error) {
    await close();
    throw error;
  }
  return {
    pool,
    reaper,
    folder,
    faults,
    close,
    folders: async () => (await readdir(folder)).filter((name) => name.startsWith('w-')),
  };
}

interface Made {
  readonly launcher: Launcher;
  readonly end: () => Promise<void>;
}

function launcherFor(
  how: LaunchMode,
  at: { python: FoundPython; root: string; clock: Clock },
  readable: readonly string[],
): Made {
  const { path: interpreter, prefixes } = at.python;
  const codeRoot = join(at.root, 'code');
  const shared = { readable, writable: [] };
  if (how === 'exec') return { launcher: new DirectLauncher(), end: async () => undefined };
  if (how === 'bwrap' || how === 'bwrap without /proc') {
    const users = process.getuid?.() !== 0;
    const proc = how === 'bwrap';
    const sandboxes = new BubblewrapSandbox({
      ...at,
      interpreter,
      loadModules: getWorkerModules,
      prefixes,
      codeRoot,
      shared,
      bwrap: findProgram('bwrap') ?? 'bwrap',
      users,
      proc,
    });
    return { launcher: sandboxes, end: () => sandboxes.close() };
  }
  const forkServer = new ForkServerLauncher({ ...at, interpreter, loadModules: getWorkerModules });
  const end = (): Promise<void> => forkServer.close();
  if (how === 'fork') return { launcher: forkServer, end };
  const launcher = process.getuid?.() === 0 ? forkServer : new DirectLauncher();
  return { launcher: new LandlockSandbox({ interpreter, prefixes, codeRoot, shared, launcher }), end };
}
