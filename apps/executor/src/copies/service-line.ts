import type { CopyRefusal, FileReply, FileRequest } from '@das/contracts';
import { NodeIncompatibleError } from '@das/workers';
import { explainRefusal } from '@das/workspace';
import type { CopyJob } from './copy-job.js';

type Reply<Answer> = Extract<FileReply, { readonly answer: Answer }>;

/** Returns whether an error sends a part home. */
export const isRefusal = (error: unknown): error is NodeIncompatibleError =>
  error instanceof NodeIncompatibleError && error.failure === 'COPY_REFUSED';

/** The connection of one attempt to the file service. After its first refusal or error, the attempt must not commit. */
export class ServiceLine {
  /** The reason why the attempt is returned to the leader. */
  failure: Error | undefined;
  /** Is equal for all refusals that have the same remedy. */
  cause: string | undefined;

  constructor(
    private readonly job: CopyJob,
    private readonly send: (request: FileRequest) => Promise<FileReply>,
    private readonly onFailure: () => void,
  ) {}

  /** Returns any reply, also a refusal. @throws {@link failure}. */
  async tryAsk(request: FileRequest): Promise<FileReply> {
    this.check();
    try {
      return await this.send(request);
    } catch (error) {
      throw this.fail(error as Error);
    }
  }

  /** Returns a reply of an expected kind. @throws {@link failure}, which any other reply sets. */
  async ask<Answer extends FileReply['answer']>(request: FileRequest, ...expected: Answer[]): Promise<Reply<Answer>> {
    const reply = await this.tryAsk(request);
    if (expected.some((answer) => answer === reply.answer)) return reply as Reply<Answer>;
    if (reply.answer === 'fenced') throw this.fail(new Error('another attempt has taken the part over'));
    throw reply.answer === 'refused' ? this.refuse(reply.refusal) : this.rejectReply();
  }

  /** Stops the attempt because of a refusal, so that its part goes home. Returns {@link failure}. */
  refuse(refusal: CopyRefusal): Error {
    const { settings } = this.job;
    const { message, hint } = explainRefusal(refusal, settings);
    // Without the settings, the refusal concerns the node and not an item.
    const code = settings === undefined ? 'WORKSPACE_UNAVAILABLE' : 'COPY_REFUSED';
    if (this.failure === undefined) this.cause = `${refusal.kind} ${refusal.detail ?? ''} ${hint}`;
    return this.fail(new NodeIncompatibleError(code, message, hint));
  }

  /** Stops the attempt because a reply does not fit its request. Returns {@link failure}. */
  rejectReply(): Error {
    const hint = 'Install one version of das on both machines';
    return this.fail(
      new NodeIncompatibleError('WORKSPACE_UNAVAILABLE', 'the file service has sent an invalid reply', hint),
    );
  }

  /** Stops the attempt. Returns the first reason. */
  fail(error: Error): Error {
    this.failure ??= error;
    this.onFailure();
    return this.failure;
  }

  check(): void {
    if (this.failure !== undefined) throw this.failure;
  }
}
