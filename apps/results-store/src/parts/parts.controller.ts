import {
  type ReplyOf,
  type RequestOf,
  advanceJob,
  commitPart,
  endsEarly,
  findLiveAttempt,
  findLiveAttempts,
  listParts,
  listRepeats,
  loadParts,
  readTimeline,
  savePlan,
  stageOutput,
} from '@das/contracts';
import { type CallContext, HandlesRequest } from '@das/messaging';
import { Controller } from '@nestjs/common';
import { AttemptsRepository } from './attempts.repository.js';
import { CommitsService } from './commits.service.js';
import { PartsRepository } from './parts.repository.js';
import { PlansRepository } from './plans.repository.js';
import { StagedOutputRepository } from './staged-output.repository.js';
import { TimelineRepository } from './timeline.repository.js';

/** Handles the requests that plan, commit and read parts. */
@Controller()
export class PartsController {
  constructor(
    private readonly commits: CommitsService,
    private readonly plans: PlansRepository,
    private readonly parts: PartsRepository,
    private readonly attempts: AttemptsRepository,
    private readonly timeline: TimelineRepository,
    private readonly stagedOutput: StagedOutputRepository,
  ) {}

  @HandlesRequest(commitPart)
  commitPart(request: RequestOf<typeof commitPart>, { raw }: CallContext): Promise<ReplyOf<typeof commitPart>> {
    return this.commits.commitPart(request, raw);
  }

  @HandlesRequest(savePlan)
  savePlan(request: RequestOf<typeof savePlan>): Promise<ReplyOf<typeof savePlan>> {
    return this.plans.savePlan(request);
  }

  @HandlesRequest(advanceJob)
  async advanceJob(request: RequestOf<typeof advanceJob>): Promise<ReplyOf<typeof advanceJob>> {
    if (endsEarly(request)) await this.commits.commitCheckpoints(request);
    return this.plans.advanceJob(request);
  }

  @HandlesRequest(loadParts)
  loadParts(request: RequestOf<typeof loadParts>): Promise<ReplyOf<typeof loadParts>> {
    return this.parts.loadParts(request);
  }

  @HandlesRequest(listParts)
  listParts(request: RequestOf<typeof listParts>): Promise<ReplyOf<typeof listParts>> {
    return this.parts.listParts(request);
  }

  @HandlesRequest(listRepeats)
  listRepeats(request: RequestOf<typeof listRepeats>): Promise<ReplyOf<typeof listRepeats>> {
    return this.parts.listRepeats(request);
  }

  @HandlesRequest(findLiveAttempts)
  findLiveAttempts(request: RequestOf<typeof findLiveAttempts>): Promise<ReplyOf<typeof findLiveAttempts>> {
    return this.attempts.findLiveAttempts(request);
  }

  @HandlesRequest(findLiveAttempt)
  findLiveAttempt(request: RequestOf<typeof findLiveAttempt>): Promise<ReplyOf<typeof findLiveAttempt>> {
    return this.attempts.findLiveAttempt(request);
  }

  @HandlesRequest(readTimeline)
  readTimeline(request: RequestOf<typeof readTimeline>): Promise<ReplyOf<typeof readTimeline>> {
    return this.timeline.readTimeline(request);
  }

  @HandlesRequest(stageOutput)
  stageOutput(request: RequestOf<typeof stageOutput>, { raw }: CallContext): Promise<ReplyOf<typeof stageOutput>> {
    return this.stagedOutput.stageOutput(request, raw);
  }
}
