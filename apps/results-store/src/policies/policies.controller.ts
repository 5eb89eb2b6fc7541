import { type ReplyOf, type RequestOf, readPolicies, setPolicy } from '@das/contracts';
import { HandlesRequest } from '@das/messaging';
import { Controller, Inject } from '@nestjs/common';
import { RESULT_STORE, type WithPolicies } from '../api/tokens.js';

/** Reads and changes the policies for the other services. */
@Controller()
export class PoliciesController {
  constructor(@Inject(RESULT_STORE) private readonly store: WithPolicies) {}

  @HandlesRequest(readPolicies)
  async read(): Promise<ReplyOf<typeof readPolicies>> {
    const { policies } = this.store;
    return { texts: await policies.read(), database: await policies.readIdentity() };
  }

  @HandlesRequest(setPolicy)
  set(request: RequestOf<typeof setPolicy>): Promise<ReplyOf<typeof setPolicy>> {
    return this.store.policies.set(request);
  }
}
