import type { CopyRefusal, FileReply, FileRequest } from '@das/contracts';
import { NodeIncompatibleError } from '@das/workers';
import { explainRefusal } from '@das/workspace';
import type { CopyJob } from './copy-job.js';

type Reply<Answer> = Extract<FileReply, { readonly answer: Answer }>;

/** The connection of one attempt to the file service. After its first refusal or error, the attempt must not commit. */
export class ServiceLine {
  /** The reason why the attempt is returned to the leader. */
  failure: Error | undefined;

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
    throw reply.answer === 'refused' ? this.refuse(reply.refusal) : this.rejectReply();
  }

  /** Stops the attempt because of a refusal. Returns {@link failure}. */
  refuse(refusal: CopyRefusal): Error {
    const { message, hint } = explainRefusal(refusal, this.job.settings);
    return this.#leaveJob(message, hint);
  }

  /** Stops the attempt because a reply does not fit its request. Returns {@link failure}. */
  rejectReply(): Error {
    return this.#leaveJob('the file service has sent an invalid reply', 'Install one version of das on both machines');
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

  #leaveJob(message: string, hint: string): Error {
    const refusal = new NodeIncompatibleError('WORKSPACE_UNAVAILABLE', message, hint);
    if (this.failure === undefined) this.job.leave(refusal);
    return this.fail(refusal);
  }
}
