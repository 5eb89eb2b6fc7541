import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';
import { type Clock, tryOr } from '@das/kernel';
import {
  type Command,
  type LaunchContext,
  type LaunchedProcess,
  createScriptEnvironment,
  formatProcessTitle,
  probeInterpreter,
} from '@das/sandbox';
import type { WorkerStateFile, Runtime, RuntimeWorker } from '../ports/runtime.js';
import { NodeWorker } from './nodejs-worker.js';
import { readNodeBootstrap, readNodeStart } from './worker-files.js';

const mib = 1024 * 1024;

/**
 * Shell text that sets the limits and then executes the interpreter, because JavaScript cannot set limits. The option for the number of
 * processes is `-u` in some shells and `-p` in others.
 */
const confine =
  'exec 4>&2 2>/dev/null; ulimit -c 0; ulimit -f "$1"; ulimit -u "$2" || ulimit -p "$2"; umask 077; shift 2; exec "$@" 2>&4 4>&-';
/** Without this option, each WebAssembly memory reserves 10 GiB of addresses. The option makes WebAssembly slower. */
const fitAddressLimit = '[ "$(ulimit -v)" = unlimited ] || export NODE_OPTIONS=--disable-wasm-trap-handler';
const blockBytes = 512;

/** The Node.js of conda-forge is a small program that loads the libraries next to its `bin`. */
function listLibraryFolders(interpreter: string): string[] {
  const folder = join(interpreter, '../../lib');
  return tryOr(() => readdirSync(folder), []).some((name) => name.startsWith('libnode.so')) ? [folder] : [];
}

/** Runs JavaScript and TypeScript with the Node.js that runs this process. */
export class NodeRuntime implements Runtime {
  readonly #bootstrap = readNodeBootstrap();
  readonly #start = readNodeStart();

  readonly #libraries: string[];

  constructor(private readonly interpreter: string) {
    this.#libraries = listLibraryFolders(interpreter);
  }

  createCommand(place: LaunchContext): Command {
    const { memoryBytes, fileBytes, processes } = place.limits;
    const most = [Math.floor(fileBytes / blockBytes), processes].map(String);
    const heapMb = Math.floor(memoryBytes / mib);
    return {
      file: '/bin/sh',
      args: [
        '-c',
        `${fitAddressLimit}; ${confine}`,
        'sh',
        ...most,
        this.interpreter,
        '--experimental-vm-modules',
        '--no-warnings',
        `--max-old-space-size=${heapMb}`,
        '-e',
        this.#bootstrap,
        formatProcessTitle('JavaScript worker'),
      ],
      mounts: [this.interpreter, ...this.#libraries],
      env: createScriptEnvironment(this.interpreter, place),
    };
  }

  attach(process: LaunchedProcess, _place: LaunchContext, stateFile: WorkerStateFile): RuntimeWorker {
    return new NodeWorker(process, stateFile, this.#start);
  }
}

/**
 * Returns the path of the Node.js that runs this process. If the user account of the workers cannot run it, also returns the reason. For
 * example, nvm installs Node.js in a home folder that other users cannot access.
 */
export async function findNode({
  uid,
  clock,
  path = process.execPath,
}: {
  readonly uid: number | undefined;
  readonly clock: Clock;
  readonly path?: string;
}): Promise<{ readonly path: string; readonly missing?: string }> {
  const { reason } = await probeInterpreter(path, ['--version'], uid, clock);
  return reason === undefined ? { path } : { path, missing: `${path} ${reason}` };
}
