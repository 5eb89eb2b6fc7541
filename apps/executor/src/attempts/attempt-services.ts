import type { Clock } from '@das/kernel';
import { ObjectClient } from '@das/objects';
import { CLOCK } from '@das/platform';
import { StoreClient } from '@das/store-client';
import { Inject, Injectable } from '@nestjs/common';
import { StartMarkers } from '../commands/start-markers.js';
import { InputFiles } from '../files/input-files.js';
import { EnvironmentsService } from '../environments/environments.service.js';
import { WorkersService } from '../workers/workers.service.js';
import { Contact } from './contact.js';
import { PartResultsFactory } from './parts/part-results.factory.js';
import { SharedWorkers } from './places/shared-workers.service.js';
import { ScriptLoader } from './script-loader.js';
import { RecentAborts } from './stopping/recent-aborts.js';
import { WorkerLogs } from './worker-logs.js';

/** The providers that an attempt uses, in the order of its steps. An attempt is a plain class, so Nest cannot inject them into it. */
@Injectable()
export class AttemptServices {
  constructor(
    @Inject(CLOCK) readonly clock: Clock,
    readonly store: StoreClient,
    readonly objects: ObjectClient,
    readonly inputFiles: InputFiles,
    readonly environments: EnvironmentsService,
    readonly contact: Contact,
    readonly aborts: RecentAborts,
    readonly workers: WorkersService,
    readonly scripts: ScriptLoader,
    readonly markers: StartMarkers,
    readonly logs: WorkerLogs,
    readonly results: PartResultsFactory,
    readonly shared: SharedWorkers,
  ) {}
}
