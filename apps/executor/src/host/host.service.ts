import type { ExecutorHost } from '@das/environments';
import type { NodeLimits } from '@das/sandbox';
import { Injectable } from '@nestjs/common';
import { ExecutorSettings, getCodeCacheFolder, getScratchFolder, isSshHost } from '../config.js';
import { JobLogsService } from '../output/job-logs.service.js';
import { VariablesService } from '../workers/variables.service.js';
import { WorkersService } from '../workers/workers.service.js';

@Injectable()
export class HostService implements ExecutorHost {
  readonly folders: ExecutorHost['folders'];
  readonly isSshHost: boolean;

  constructor(
    settings: ExecutorSettings,
    private readonly workers: WorkersService,
    private readonly variables: VariablesService,
    private readonly logs: JobLogsService,
  ) {
    const { node } = workers;
    this.folders = { code: getCodeCacheFolder(settings, node), scratch: getScratchFolder(settings, node) };
    this.isSshHost = isSshHost(settings);
  }

  get limits(): NodeLimits {
    return this.workers.limits;
  }

  get python(): string {
    return this.workers.python.path;
  }

  get hasSandbox(): boolean {
    return this.workers.sandbox.refusal === undefined;
  }

  get clusterId(): string | undefined {
    return this.variables.clusterId;
  }

  readonly grantFolders: ExecutorHost['grantFolders'] = (...grant) => this.workers.folders.grant(...grant);

  readonly note: ExecutorHost['note'] = (...note) => this.logs.note(...note);

  readonly noteRepeat: ExecutorHost['noteRepeat'] = (...note) => this.logs.noteRepeat(...note);
}
