export { formatProcessTitle } from '@das/platform/basics';
export type {
  Command,
  Exit,
  JobAccess,
  LaunchContext,
  LaunchedProcess,
  Launcher,
  NodeLimits,
} from './launch/launcher.js';
export { type WorkerGpu, listGpuAccess } from './core/gpu-access.js';
export { InterpreterMissingError, NoSandboxError, NotStartedError } from './launch/errors.js';
export { type Sandbox, type SandboxChoice, openSandbox } from './modes/sandbox.js';
export { drainEventLoop } from './launch/drain-event-loop.js';
export { type GroupLimits, type LimitHits, WorkerReaper, getProbeUid } from './launch/worker-reaper.js';
export { type FoundPython, findPython, probeInterpreter } from './modes/find-python.js';
export { Scratch, removeFolder } from './launch/scratch.js';
export {
  type PythonModule,
  compileModules,
  readInstallSource,
  reaperPath,
  readSandboxModules,
  tryCompileModules,
} from './launch/program-files.js';
export {
  createLibraryEnvironment,
  createScriptEnvironment,
  createThreadEnvironment,
  createWorkerMarks,
  pythonHashSeed,
  pythonOptions,
} from './launch/script-environment.js';
export {
  isMissing,
  resolveLinks,
  resolveVisiblePath,
  createTemporaryError,
  type VisiblePath,
} from './modes/visible-path.js';
export { BubblewrapSandbox } from './modes/bubblewrap.js';
export { DirectLauncher, spawnProcess } from './launch/direct-launcher.js';
export { ForkServerLauncher } from './fork-server/fork-server-launcher.js';
export { ForkServerSockets, type StreamKind } from './fork-server/fork-server-sockets.js';
export { WorkerView } from './modes/worker-view.js';
export { LandlockSandbox } from './modes/landlock.js';
export { readLandlockVersion } from './modes/landlock-version.js';
export { type JobFolders, type ShownFolder, isInsideFolder, listOutermost } from './core/job-folders.js';
export { ownPaths, workerHome } from './core/bwrap-args.js';
export { allowForOtherThreads } from './launch/other-threads.js';
export { openExactly } from './launch/open-exactly.js';
export { systemPaths } from './modes/system-folders.js';
export { listSystemSettings } from './modes/system-settings.js';
export { type ToolSandbox, runTool } from './launch/run-tool.js';
export { formatLauncherInstall, withNamespaceLauncher } from './launch/namespace-launcher.js';
export { podRemedy, suggestProcFix } from './core/refusals.js';
