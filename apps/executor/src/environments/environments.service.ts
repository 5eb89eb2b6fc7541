import { annotateOption, getMode } from '@das/contracts';
import { type AttemptView, type Environment, type WorkspaceParser, WorkspaceJobs } from '@das/environments';
import { NodeIncompatibleError } from '@das/workers';
import { Injectable, Optional } from '@nestjs/common';
import { Sandboxes } from './sandboxes.js';

/** Runs a job in a sandbox if it asks for one. Any other job goes to the extension for workspace jobs, if this executor has it. */
@Injectable()
export class EnvironmentsService {
  constructor(
    private readonly sandboxes: Sandboxes,
    @Optional() private readonly workspaces?: WorkspaceJobs,
  ) {}

  create(attempt: AttemptView): Environment {
    const { spec } = attempt;
    if (getMode(spec) === 'sandbox')
      return { open: () => this.sandboxes.open(spec), mayHaveEffects: () => this.sandboxes.permitsEffects(spec) };
    return this.workspaces?.createEnvironment(attempt) ?? { open: refuseWorkspace, mayHaveEffects: () => false };
  }

  /** Returns what a worker needs to parse a script of a workspace. @throws NodeIncompatibleError. */
  findParser(workspace: string): Promise<WorkspaceParser> {
    return this.workspaces?.findParser(workspace) ?? refuseWorkspace();
  }

  /** Returns whether this node would run the jobs of a workspace without a sandbox, as their submitter. */
  async isOwn(workspace: string): Promise<boolean> {
    return (await this.workspaces?.isOwn(workspace)) === true;
  }
}

function refuseWorkspace(): Promise<never> {
  const reason =
    'it runs only sandboxed jobs, because its executor was started without the extension for workspace jobs';
  const refusal = new NodeIncompatibleError('WORKSPACE_UNAVAILABLE', reason, 'To use this node, add --sandbox');
  return Promise.reject(refusal.annotate([annotateOption('sandbox')]));
}
