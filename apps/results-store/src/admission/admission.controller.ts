import {
  type ReplyOf,
  type RequestOf,
  expelNode,
  forwardRenewal,
  issueCredential,
  renewCredential,
  revokeTokenKey,
} from '@das/contracts';
import { HandlesRequest } from '@das/messaging';
import { Controller } from '@nestjs/common';
import { AdmissionService } from './admission.service.js';

/** Handles the requests that issue and revoke credentials. */
@Controller()
export class AdmissionController {
  constructor(private readonly admission: AdmissionService) {}

  @HandlesRequest(issueCredential)
  issueCredential(request: RequestOf<typeof issueCredential>): Promise<ReplyOf<typeof issueCredential>> {
    return this.admission.admit(request);
  }

  @HandlesRequest(renewCredential)
  renewCredential(request: RequestOf<typeof renewCredential>): Promise<ReplyOf<typeof renewCredential>> {
    return this.admission.renew(request);
  }

  @HandlesRequest(forwardRenewal)
  forwardRenewal(request: RequestOf<typeof forwardRenewal>): Promise<ReplyOf<typeof forwardRenewal>> {
    return this.admission.renew(request);
  }

  @HandlesRequest(expelNode)
  expelNode(request: RequestOf<typeof expelNode>): Promise<ReplyOf<typeof expelNode>> {
    return this.admission.expel(request);
  }

  @HandlesRequest(revokeTokenKey)
  revokeTokenKey(request: RequestOf<typeof revokeTokenKey>): Promise<ReplyOf<typeof revokeTokenKey>> {
    return this.admission.revokeTokenKey(request);
  }
}
