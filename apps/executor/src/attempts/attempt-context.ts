import type { LockClient, StoreClient } from '@das/store-client';
import type { SandboxMode } from '@das/contracts';
import type { NodeLimits } from '@das/sandbox';
import type { WorkerPools } from '@das/workers';
import type { Flusher } from '@das/local-workspaces';
import type { Clock, NodeId } from '@das/kernel';
import type { OutputBudget } from '../output/output.js';
import type { FileSpool } from '../files/file-spool.js';
import type { InputFiles } from '../files/input-files.js';
import type { JobCode } from '../code/job-code.js';
import type { ObjectClient, OutputStorage, WritePage } from '@das/objects';
import type { StartMarkers } from '../commands/start-markers.js';
import type { RecentAborts } from './recent-aborts.js';
import type { StartTimes } from './start-times.js';
import type { JobLogsService } from '../output/job-logs.service.js';
import type { RemoteJobs } from '../remote/remote-jobs.js';
import type { Environments } from '../environments/environment.js';
import type { Workspaces } from '../environments/workspaces.js';

/** The services and settings that `AttemptFactory` passes to an attempt. `AttemptComponents` gives each object of the attempt only the members that it uses. */
export interface AttemptContext {
  readonly node: NodeId;
  readonly createId: () => string;
  readonly clock: Clock;
  readonly pools: WorkerPools;
  /** The sandbox mode of the workers. */
  readonly sandbox: SandboxMode;
  /** The limits of this node. No job can exceed them. */
  readonly limits: NodeLimits;
  readonly slots: number;
  readonly store: StoreClient;
  readonly locks: LockClient;
  readonly starts: StartTimes;
  readonly aborts: RecentAborts;
  readonly code: JobCode;
  readonly inputFiles: InputFiles;
  readonly fileSpool: FileSpool;
  readonly outputBudget: OutputBudget;
  readonly logs: JobLogsService;
  /** Chooses between a sandbox and the workspace of a job. */
  readonly environments: Environments;
  readonly workspaces: Workspaces;
  readonly flusher: Flusher;
  readonly remoteJobs: RemoteJobs;
  readonly markers: StartMarkers;
  readonly objects: ObjectClient;
  readonly outputStorage: OutputStorage;
  /** Set if the storage is a folder of this machine. */
  readonly writePage: WritePage | undefined;
}
