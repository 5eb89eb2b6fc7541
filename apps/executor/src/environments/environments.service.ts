import { type Language, annotateOption, isSandboxed } from '@das/contracts';
import {
  type AttemptView,
  type Environment,
  type OwnParser,
  type ParserRequest,
  ExecutorExtension,
} from '@das/environments';
import { NodeIncompatibleError, missingEnvironmentCode } from '@das/workers';
import { Injectable, Optional } from '@nestjs/common';
import { Sandboxes } from './sandboxes.js';

/** Runs a job in a sandbox if it asks for one. Any other job goes to the extension, if this executor has it. */
@Injectable()
export class EnvironmentsService {
  constructor(
    private readonly sandboxes: Sandboxes,
    @Optional() private readonly extension?: ExecutorExtension,
  ) {}

  create(attempt: AttemptView): Environment {
    const { spec } = attempt;
    if (isSandboxed(spec))
      return { open: () => this.sandboxes.open(spec), mayHaveEffects: () => this.sandboxes.permitsEffects(spec) };
    return this.extension?.createEnvironment(attempt) ?? { open: refuseEnvironment, mayHaveEffects: () => false };
  }

  /** Like {@link ExecutorExtension.findParser}, also without the extension. */
  async findParser(request: ParserRequest, language: Language): Promise<OwnParser | undefined> {
    if (this.extension !== undefined) return this.extension.findParser(request, language);
    return request.environment === undefined ? undefined : refuseEnvironment();
  }
}

function refuseEnvironment(): Promise<never> {
  const reason =
    'it runs only sandboxed jobs, because its executor was started without the extension that this job needs';
  const refusal = new NodeIncompatibleError(missingEnvironmentCode, reason, 'To use this node, add --sandbox');
  return Promise.reject(refusal.annotate([annotateOption('sandbox')]));
}
