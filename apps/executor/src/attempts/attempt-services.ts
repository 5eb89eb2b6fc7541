import type { Clock } from '@das/kernel';
import { CLOCK } from '@das/platform';
import { Inject, Injectable } from '@nestjs/common';
import { CommandRunFactory } from '../commands/command-run.factory.js';
import { EnvironmentsService } from '../environments/environments.service.js';
import { WorkersService } from '../workers/workers.service.js';
import { PartInputFactory } from './parts/part-input.js';
import { PartResultsFactory } from './parts/part-results.factory.js';
import { ScriptLoader } from './script-loader.js';
import { RecentAborts } from './stopping/recent-aborts.js';
import { WorkerLogs } from './worker-logs.js';

/** The providers that an attempt uses, in the order of its steps. An attempt is a plain class, so Nest cannot inject them into it. */
@Injectable()
export class AttemptServices {
  constructor(
    @Inject(CLOCK) readonly clock: Clock,
    readonly inputs: PartInputFactory,
    readonly environments: EnvironmentsService,
    readonly aborts: RecentAborts,
    readonly workers: WorkersService,
    readonly scripts: ScriptLoader,
    readonly commands: CommandRunFactory,
    readonly logs: WorkerLogs,
    readonly results: PartResultsFactory,
  ) {}
}
