import type { Clock } from '@das/kernel';
import { CLOCK, ENVIRONMENT, type Env } from '@das/platform';
import { ManifestFolder } from '@das/local-workspaces';
import { Module } from '@nestjs/common';
import { OutputModule } from '../output/output.module.js';
import { RemoteModule } from '../remote/remote.module.js';
import { VariablesService } from '../workers/variables.service.js';
import { WorkersModule } from '../workers/workers.module.js';
import { EnvironmentsService } from './environments.service.js';
import { HostService } from './host.service.js';
import { ManifestChecker } from './manifest-checker.js';
import { MountEnvironments } from './mount-environments.js';
import { Sandboxes } from './sandboxes.js';
import { SharedStorage } from './shared-storage.js';
import { TransferEnvironments } from './transfer-environments.js';
import { Workspaces } from './workspaces.js';
import { WriteConfiner } from './write-confiner.js';

const createManifestFolder = (env: Env) => new ManifestFolder(env);

const createChecker = (manifests: ManifestFolder, variables: VariablesService, clock: Clock) =>
  new ManifestChecker(manifests, variables, clock);

/** The ways to run a job: in a sandbox, in the folder of its submitter, in a mount of that folder, or on copies of its files. */
@Module({
  imports: [OutputModule, RemoteModule, WorkersModule],
  providers: [
    EnvironmentsService,
    HostService,
    MountEnvironments,
    Sandboxes,
    SharedStorage,
    TransferEnvironments,
    Workspaces,
    WriteConfiner,
    { provide: ManifestFolder, useFactory: createManifestFolder, inject: [ENVIRONMENT] },
    { provide: ManifestChecker, useFactory: createChecker, inject: [ManifestFolder, VariablesService, CLOCK] },
  ],
  exports: [EnvironmentsService, MountEnvironments, Workspaces],
})
export class EnvironmentsModule {}
