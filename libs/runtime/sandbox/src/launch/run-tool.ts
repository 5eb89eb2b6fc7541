import type { Command, LaunchContext, LaunchedProcess, Launcher, NodeLimits } from './launcher.js';
import { allowForOtherThreads } from './other-threads.js';
import type { Scratch } from './scratch.js';
import type { WorkerReaper } from './worker-reaper.js';

/** The parts of a node that confine a process and clean up after it. */
export interface ToolSandbox {
  readonly launcher: Launcher;
  readonly reaper: WorkerReaper;
  readonly scratch: Scratch;
  readonly limits: NodeLimits;
  readonly createId: () => string;
}

/** A program that the node runs on text from a user, such as pip. */
interface Tool<Result> {
  readonly network: boolean;
  readonly createCommand: (place: LaunchContext) => Command;
  /** Exchanges data with the process through its streams. When the promise settles, the process is killed and its folder is deleted. */
  readonly use: (process: LaunchedProcess) => Promise<Result>;
}

/**
 * Runs a program with the user, limits and sandbox of a worker, but without the folders that the operator shares with scripts.
 * @throws NotStartedError; file system errors; the errors of `use`.
 */
export async function runTool<Result>(sandbox: ToolSandbox, tool: Tool<Result>): Promise<Result> {
  const { launcher, reaper, scratch } = sandbox;
  const limits = allowForOtherThreads(sandbox.limits, launcher);
  const mark = sandbox.createId();
  const uid = await reaper.claim();
  let folder: string | undefined;
  let process: LaunchedProcess | undefined;
  try {
    folder = await scratch.createFolder(mark, uid);
    const account = uid === null ? undefined : { uid, gid: uid };
    const place = { folder, mark, limits, account, network: tool.network, shared: { readable: [], writable: [] } };
    process = await launcher.launch(tool.createCommand(place), place);
    reaper.watch({ pid: process.pid, uid, folder, mark, limits: sandbox.limits });
    return await tool.use(process);
  } finally {
    if (process !== undefined) await endTool(process, reaper);
    else if (uid !== null) reaper.release(uid);
    if (folder !== undefined) await scratch.remove(folder);
  }
}

async function endTool(process: LaunchedProcess, reaper: WorkerReaper): Promise<void> {
  process.signal('SIGKILL');
  await process.exited;
  await reaper.end(process.pid);
  for (const stream of [process.channel, process.stdout, process.stderr]) stream.destroy();
}
