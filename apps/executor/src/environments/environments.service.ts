import type { NodeId } from '@das/kernel';
import { NODE_ID } from '@das/platform';
import { Inject, Injectable } from '@nestjs/common';
import { ExecutorSettings, isSshHost } from '../config.js';
import { WorkersService } from '../workers/workers.service.js';
import { chooseEnvironments } from './choose-environment.js';
import type { Environments, JobEnvironment } from './environment.js';
import { MountEnvironments } from './mount-environments.js';
import { Sandboxes } from './sandboxes.js';
import { TransferEnvironments } from './transfer-environments.js';
import { Workspaces } from './workspaces.js';

/** Opens the environment of an attempt, in the one of the four ways that {@link chooseEnvironments} selects. */
@Injectable()
export class EnvironmentsService implements Environments {
  constructor(
    @Inject(NODE_ID) private readonly node: NodeId,
    private readonly settings: ExecutorSettings,
    private readonly workers: WorkersService,
    private readonly sandboxes: Sandboxes,
    private readonly workspaces: Workspaces,
    private readonly mounts: MountEnvironments,
    private readonly transfers: TransferEnvironments,
  ) {}

  open(...attempt: Parameters<Environments['open']>): Promise<JobEnvironment> {
    const { node, sandboxes, workspaces, mounts, transfers } = this;
    const traits = { isSshHost: isSshHost(this.settings), hasSandbox: this.workers.sandbox.refusal === undefined };
    return chooseEnvironments({ node, traits, sandboxes, workspaces, mounts, transfers }).open(...attempt);
  }
}
