import { ExecutorHost, ExecutorExtension } from '@das/environments';
import type { Clock } from '@das/kernel';
import { Flusher, ManifestFolder } from '@das/local-workspaces';
import { type Env, type Logger, CLOCK, ENVIRONMENT, LOGGER } from '@das/platform';
import { Global, Module } from '@nestjs/common';
import { WorkspaceSettings } from './config.js';
import { MachineService } from './environments/machine.service.js';
import { ManifestChecker } from './environments/manifest-checker.js';
import { MountEnvironments } from './environments/mount-environments.js';
import { SharedStorage } from './environments/shared-storage.js';
import { TransferEnvironments } from './environments/transfer-environments.js';
import { Workspaces } from './environments/workspaces.js';
import { WriteConfiner } from './environments/write-confiner.js';
import { RemoteJobs } from './remote/remote-jobs.js';
import { WorkspaceJobsService } from './workspace-jobs.service.js';

const createManifestFolder = (env: Env) => new ManifestFolder(env);

const createChecker = (manifests: ManifestFolder, executor: ExecutorHost, clock: Clock) =>
  new ManifestChecker(manifests, executor, clock);

const createFlusher = (log: Logger) =>
  new Flusher((error) =>
    log.warn({ error }, 'files were not flushed; after a reboot, their items count as interrupted'),
  );

/**
 * Lets an executor run a job in the folder of its submitter, in a mount of that folder, or on copies of its files. The module is global,
 * because the modules of the executor use it without importing it.
 */
@Global()
@Module({
  providers: [
    MachineService,
    MountEnvironments,
    RemoteJobs,
    SharedStorage,
    TransferEnvironments,
    Workspaces,
    WorkspaceSettings,
    WriteConfiner,
    { provide: Flusher, useFactory: createFlusher, inject: [LOGGER] },
    { provide: ManifestFolder, useFactory: createManifestFolder, inject: [ENVIRONMENT] },
    { provide: ManifestChecker, useFactory: createChecker, inject: [ManifestFolder, ExecutorHost, CLOCK] },
    { provide: ExecutorExtension, useClass: WorkspaceJobsService },
  ],
  exports: [ExecutorExtension],
})
export class WorkspaceModule {}
