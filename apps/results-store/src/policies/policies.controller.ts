import { type ReplyOf, type RequestOf, readPolicies, setPolicy } from '@das/contracts';
import { HandlesRequest } from '@das/messaging';
import { Controller } from '@nestjs/common';
import { PoliciesRepository } from './policies.repository.js';

/** Reads and changes the policies for the other services. */
@Controller()
export class PoliciesController {
  constructor(private readonly policies: PoliciesRepository) {}

  @HandlesRequest(readPolicies)
  async readPolicies(): Promise<ReplyOf<typeof readPolicies>> {
    return { texts: await this.policies.read(), database: await this.policies.readIdentity() };
  }

  @HandlesRequest(setPolicy)
  setPolicy(request: RequestOf<typeof setPolicy>): Promise<ReplyOf<typeof setPolicy>> {
    return this.policies.set(request);
  }
}
