import {
  type BodyOf,
  type ReplyOf,
  type RequestOf,
  bootstrapGossip,
  examineGossip,
  gossipKeys,
  listMembers,
  membershipStats,
  nodeAttributes,
  takePage,
} from '@das/contracts';
import { HandlesRequest, HandlesAnnouncement } from '@das/messaging';
import { Controller } from '@nestjs/common';
import { MembershipService } from './membership.service.js';

/**
 * Passes messages of the bus to {@link MembershipService}. Announcements of other nodes are not handled here: `Discovery` subscribes to
 * them.
 */
@Controller()
export class MembershipController {
  constructor(private readonly membership: MembershipService) {}

  @HandlesRequest(listMembers)
  list(page: RequestOf<typeof listMembers>): ReplyOf<typeof listMembers> {
    const { entries, ...position } = takePage(this.membership.listMembers(), ({ node }) => node, page);
    return { members: entries, ...position };
  }

  @HandlesRequest(membershipStats)
  getStats(): ReplyOf<typeof membershipStats> {
    return this.membership.getStats();
  }

  @HandlesRequest(examineGossip)
  examine({ members }: RequestOf<typeof examineGossip>): Promise<ReplyOf<typeof examineGossip>> {
    return this.membership.examine(members);
  }

  /** Also replies to `bootstrapGossipFrom`, whose subject is the one of this operation on this node. */
  @HandlesRequest(bootstrapGossip)
  bootstrap(): ReplyOf<typeof bootstrapGossip> {
    return this.membership.bootstrap();
  }

  @HandlesRequest(gossipKeys)
  performKeyAction(request: RequestOf<typeof gossipKeys>): Promise<ReplyOf<typeof gossipKeys>> {
    return this.membership.performKeyAction(request);
  }

  @HandlesAnnouncement(nodeAttributes)
  onAttributes(attributes: BodyOf<typeof nodeAttributes>): void {
    this.membership.applyAttributes(attributes);
  }
}
