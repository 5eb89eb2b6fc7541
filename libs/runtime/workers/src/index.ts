export { type EffectiveLimits, type LimitKind, combineLimits } from './core/effective-limits.js';
export {
  type ScriptFailure,
  explainFailure,
  createExitFailure,
  type ExitCause,
  annotateItem,
  createAbortFailure,
  createImportTimeoutFailure,
  createImportFailure,
  createScriptFailure,
  describeExit,
  createTimeoutFailure,
} from './core/failures.js';
export {
  type LogBounds,
  type LogBudget,
  admitLines,
  cutLines,
  droppedNoticeAnnotations,
  formatDroppedNotice,
  newLogBudget,
} from './core/log-lines.js';
export { NodeIncompatibleError, WorkerExitedError, missingEnvironmentCode } from './ports/errors.js';
export type { PlacedRun, PlacedSink, PlacedWork } from './ports/places.js';
export type { RuntimeWorker, WorkerPosition } from './ports/runtime.js';
export type {
  Overlap,
  Page,
  Pages,
  RunResult,
  ScriptLockReply,
  ScriptLockRequest,
  ScriptObjectReply,
  ScriptObjectRequest,
  StartPermit,
  Work,
  WorkSink,
  WorkerJournal,
} from './ports/work.js';
export type { Inspection, ScriptJob, ScriptText, OwnEnvironment } from './ports/script.js';
export type { EvictionCause } from './core/evictions.js';
export { sharedIdleMs } from './core/pool-plan.js';
export { probeWorker } from './pool/probe-worker.js';
export { type Venv, findVenv } from './python/find-venv.js';
export { VenvClosedError } from './python/venv-errors.js';
export { VenvRuntime } from './python/venv-runtime.js';
export { NodeRuntime, findNode } from './nodejs/nodejs-runtime.js';
export { PythonRuntime } from './python/python-runtime.js';
export { type StartFailures } from './pool/fresh-workers.js';
export { type ExceededLimit, type LogListener, type LogStream, PooledWorker } from './pool/pooled-worker.js';
export { WorkerPool } from './pool/worker-pool.js';
export { UnsandboxedRuntimes, type OwnInterpreter } from './pool/unsandboxed-runtimes.js';
export { UnsandboxedPool } from './pool/unsandboxed-pool.js';
export type { FindVenvStart } from './pool/venv-workers.js';
export { type LanguageBinding, WorkerPools } from './pool/worker-pools.js';
export type { StartOptions } from './pool/start-worker.js';
export { getWorkerModules, precompileWorkerModules } from './python/worker-files.js';
export { GpuAllocator } from './pool/gpu-allocator.js';
export { type ProcessTable, measureMemory, readProcessTable } from './pool/process-table.js';
export { replayRecords, selectRecords } from './protocol/records.js';
