import { isAbsolute } from 'node:path';
import type { Assignment, JobSpec } from '@das/contracts';
import type { Clock, NodeId } from '@das/kernel';
import { FolderObjectStorage, ObjectClient, OutputStorage, type WritePage } from '@das/objects';
import { CLOCK, NEW_ID, NODE_ID } from '@das/platform';
import { Flusher } from '@das/local-workspaces';
import { LockClient, StoreClient } from '@das/store-client';
import { Inject, Injectable } from '@nestjs/common';
import { JobCode } from '../code/job-code.js';
import { StartMarkers } from '../commands/start-markers.js';
import { ExecutorSettings } from '../config.js';
import { EnvironmentsService } from '../environments/environments.service.js';
import { Workspaces } from '../environments/workspaces.js';
import { FileSpool } from '../files/file-spool.js';
import { InputFiles } from '../files/input-files.js';
import { JobLogsService } from '../output/job-logs.service.js';
import { OutputBudget } from '../output/output.js';
import { RemoteJobs } from '../remote/remote-jobs.js';
import { WorkersService } from '../workers/workers.service.js';
import type { AttemptContext } from './attempt-context.js';
import { AttemptRun } from './attempt-run.js';
import { RecentAborts } from './recent-aborts.js';
import { StartTimes } from './start-times.js';

/** Creates the run of an attempt. The objects of an attempt are plain classes, so this is where they get the providers of the modules. */
@Injectable()
export class AttemptFactory {
  readonly #writePage: WritePage | undefined;

  constructor(
    @Inject(NODE_ID) private readonly node: NodeId,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(NEW_ID) private readonly createId: () => string,
    private readonly settings: ExecutorSettings,
    private readonly workers: WorkersService,
    private readonly store: StoreClient,
    private readonly locks: LockClient,
    private readonly starts: StartTimes,
    private readonly aborts: RecentAborts,
    private readonly objects: ObjectClient,
    private readonly code: JobCode,
    private readonly inputFiles: InputFiles,
    private readonly environments: EnvironmentsService,
    private readonly workspaces: Workspaces,
    private readonly remoteJobs: RemoteJobs,
    private readonly markers: StartMarkers,
    private readonly flusher: Flusher,
    private readonly fileSpool: FileSpool,
    private readonly outputBudget: OutputBudget,
    private readonly logs: JobLogsService,
    private readonly outputStorage: OutputStorage,
  ) {
    const { DAS_OBJECTS: where = '' } = settings;
    const folder = isAbsolute(where) ? new FolderObjectStorage(where) : undefined;
    this.#writePage = folder?.tryPut.bind(folder);
  }

  create(spec: JobSpec, assignment: Assignment): AttemptRun {
    return new AttemptRun(this.#createContext(), spec, assignment);
  }

  #createContext(): AttemptContext {
    return {
      node: this.node,
      clock: this.clock,
      createId: this.createId,
      slots: this.settings.DAS_SLOTS,
      pools: this.workers.pools,
      sandbox: this.workers.sandbox.layer,
      limits: this.workers.limits,
      store: this.store,
      locks: this.locks,
      starts: this.starts,
      aborts: this.aborts,
      objects: this.objects,
      code: this.code,
      inputFiles: this.inputFiles,
      environments: this.environments,
      workspaces: this.workspaces,
      remoteJobs: this.remoteJobs,
      markers: this.markers,
      flusher: this.flusher,
      fileSpool: this.fileSpool,
      outputBudget: this.outputBudget,
      logs: this.logs,
      outputStorage: this.outputStorage,
      writePage: this.#writePage,
    };
  }
}
