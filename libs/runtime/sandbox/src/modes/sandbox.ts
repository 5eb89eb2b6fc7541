import process from 'node:process';
import type { SandboxMode } from '@das/contracts';
import { getErrorMessage, startLimitMs } from '@das/kernel';
import { findProgram } from '@das/platform/basics';
import { type RefusedSandbox, suggestFix, suggestProcFix, formatRefusals } from '../core/refusals.js';
import { DirectLauncher } from '../launch/direct-launcher.js';
import { NoSandboxError, NotStartedError } from '../launch/errors.js';
import type { Launcher } from '../launch/launcher.js';
import type { FoundPython } from './find-python.js';
import { ForkServerLauncher } from '../fork-server/fork-server-launcher.js';
import { systemPaths, withHomeLinks } from './system-folders.js';
import { LandlockSandbox } from './landlock.js';
import { type CommonSandboxOptions, BubblewrapSandbox } from './bubblewrap.js';

export type SandboxChoice = SandboxMode | 'auto';

export interface SandboxOptions extends CommonSandboxOptions {
  readonly choice: SandboxChoice;
  /** With `auto`, the mode `none` is the last candidate. @default false */
  readonly isOptional?: boolean;
  /** True in Kubernetes, where the advice differs. @default false */
  readonly isPod?: boolean;
  readonly python: FoundPython;
  /** The name or path of bubblewrap. @default bwrap */
  readonly bwrap?: string;
  /** Starts a worker with the launcher and waits for its reply. Rejects with the reason if that fails. */
  readonly probe: (launcher: Launcher) => Promise<void>;
}

/** The sandbox mode of a node, and the launcher that applies it. */
export interface Sandbox {
  readonly layer: SandboxMode;
  readonly launcher: Launcher;
  /** True if /proc is empty for scripts, so that /dev/fd and /dev/stdout do not work either. */
  readonly lacksProc: boolean;
  /** Folders that scripts may read. Undefined if only file permissions apply. */
  readonly readable: readonly string[] | undefined;
  /** The modes that were rejected, with the reasons. */
  readonly refused: readonly string[];
  /** A change that makes a rejected sandbox mode work. Undefined if no suggestion is known. */
  readonly advice: string | undefined;
  /** Stops the fork servers and all remaining workers. */
  readonly close: () => Promise<void>;
}

type Opened = Pick<Sandbox, 'launcher' | 'close'>;
interface CandidateMode {
  readonly layer: SandboxMode;
  readonly name: string;
  readonly lacksProc?: boolean;
  readonly open: () => Opened;
}

/**
 * Returns the strongest sandbox mode that works on this machine. Each mode is tested with a real worker. The result has no process
 * before its first launch, because many nodes never get a sandbox job.
 * @throws NoSandboxError with the reason of each mode. After an error, no process is left.
 */
export async function openSandbox(options: SandboxOptions): Promise<Sandbox> {
  const refusals: RefusedSandbox[] = [];
  for (const { layer, name, lacksProc = false, open } of listCandidateModes(options)) {
    const tested = open();
    const deadline = options.clock.monotonic() + startLimitMs;
    try {
      await options.probe(tested.launcher).finally(tested.close);
      const opened = open();
      const refused = formatRefusals(refusals);
      const launcher = withHomeLinks(opened.launcher, layer);
      return {
        ...opened,
        launcher,
        layer,
        lacksProc,
        refused,
        advice: lacksProc ? suggestProcFix(options.isPod) : suggestFix(refused, options.isPod),
        readable: listReadable(layer, options),
      };
    } catch (error) {
      // The mode `none` has no requirements, so it fails only if the machine lacks a resource, for example memory.
      if (layer === 'none') throw error;
      // A test that has timed out has not shown that the mode is missing.
      if (options.clock.monotonic() >= deadline) throw error;
      const reason = error instanceof NotStartedError ? (error.output ?? error.reason) : getErrorMessage(error);
      refusals.push({ layer: name, reason });
    }
  }
  const refused = formatRefusals(refusals);
  throw new NoSandboxError(options.choice, refused, suggestFix(refused, options.isPod));
}

function listReadable(layer: SandboxMode, { python, shared }: SandboxOptions): readonly string[] | undefined {
  if (layer === 'none') return undefined;
  return [...systemPaths, ...python.prefixes, ...shared.readable, ...shared.writable];
}

function listCandidateModes(options: SandboxOptions): CandidateMode[] {
  const { choice, isOptional = false } = options;
  const isWanted = (layer: SandboxMode): boolean =>
    choice === layer || (choice === 'auto' && (isOptional || layer !== 'none'));
  const all: CandidateMode[] = [
    { layer: 'bwrap', name: 'bwrap', open: () => openBubblewrap(options, true) },
    { layer: 'bwrap', name: 'bwrap without /proc', lacksProc: true, open: () => openBubblewrap(options, false) },
    { layer: 'landlock', name: 'landlock', open: () => openLandlock(options) },
    { layer: 'none', name: 'none', open: () => openDirect(options) },
  ];
  return all.filter(({ layer }) => isWanted(layer));
}

const isRoot = (): boolean => process.getuid?.() === 0;

function openBubblewrap(options: SandboxOptions, proc: boolean): Opened {
  const { bwrap = findProgram('bwrap') ?? 'bwrap' } = options;
  const { path: interpreter, prefixes } = options.python;
  const sandboxes = new BubblewrapSandbox({ ...options, interpreter, prefixes, bwrap, users: !isRoot(), proc });
  return { launcher: sandboxes, close: () => sandboxes.close() };
}

function openLandlock(options: SandboxOptions): Opened {
  const { launcher, close } = openDirect(options);
  const { path: interpreter, prefixes } = options.python;
  return { launcher: new LandlockSandbox({ ...options, interpreter, prefixes, launcher }), close };
}

/**
 * Opens the mode without a sandbox. Uses the fork server only if the node runs as root.
 * As root, each worker has its own user ID, by which the reaper finds the processes of the worker. Without root, the reaper searches /proc
 * for processes with the worker's mark in their environment. For a forked worker, /proc shows the environment of the fork server, which has
 * no mark. So the reaper would not find this worker.
 */
function openDirect({ python, loadModules, root, clock }: SandboxOptions): Opened {
  if (!isRoot() || process.platform !== 'linux')
    return { launcher: new DirectLauncher(), close: async () => undefined };
  const forkServer = new ForkServerLauncher({ interpreter: python.path, loadModules, root, clock });
  return { launcher: forkServer, close: () => forkServer.close() };
}
