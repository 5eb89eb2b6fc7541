import { type ReplyOf, type RequestOf, claimTerm, currentTerm, renewTerm } from '@das/contracts';
import { HandlesRequest } from '@das/messaging';
import { Controller } from '@nestjs/common';
import { TermsRepository } from './terms.repository.js';

/** Handles the requests that claim and renew the term of the leader. */
@Controller()
export class TermsController {
  constructor(private readonly terms: TermsRepository) {}

  @HandlesRequest(claimTerm)
  claimTerm(request: RequestOf<typeof claimTerm>): Promise<ReplyOf<typeof claimTerm>> {
    return this.terms.claimTerm(request);
  }

  @HandlesRequest(renewTerm)
  renewTerm(request: RequestOf<typeof renewTerm>): Promise<ReplyOf<typeof renewTerm>> {
    return this.terms.renewTerm(request);
  }

  @HandlesRequest(currentTerm)
  currentTerm(): Promise<ReplyOf<typeof currentTerm>> {
    return this.terms.currentTerm();
  }
}
