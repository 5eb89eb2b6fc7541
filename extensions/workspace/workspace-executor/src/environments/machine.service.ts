import { ExecutorHost } from '@das/environments';
import type { NodeId } from '@das/kernel';
import { ENVIRONMENT, type Env, NODE_ID } from '@das/platform';
import type { NodeLimits } from '@das/sandbox';
import { Inject, Injectable, type OnModuleInit } from '@nestjs/common';
import { type Login, readLogin } from './login-variables.js';
import type { OwnContext } from './own-environments.js';

/** Describes this machine to the environments of workspace jobs, and lets them add a note to a job if it differs from the submitter's machine. */
@Injectable()
export class MachineService implements OwnContext, OnModuleInit {
  /** Only an SSH host has a login: the operator of any other node, for example under Slurm, has not lent its account. */
  login: Login | undefined;

  constructor(
    @Inject(NODE_ID) readonly node: NodeId,
    @Inject(ENVIRONMENT) private readonly env: Env,
    readonly executor: ExecutorHost,
  ) {}

  /** @throws file system errors. */
  onModuleInit(): void {
    this.login = readLogin(this.env);
  }

  get limits(): NodeLimits {
    return this.executor.limits;
  }

  readonly note: OwnContext['note'] = (...note) => this.executor.note(...note);
}
