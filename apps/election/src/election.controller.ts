import {
  type BodyOf,
  type MemberReport,
  type ReplyOf,
  coordinator,
  electionCall,
  electionOk,
  getLeader,
  memberDead,
  memberJoined,
  memberLeft,
  memberSuspected,
  memberUpdated,
  membershipMetrics,
  raftMessage,
  readRunningPolicies,
  splitterHeartbeat,
} from '@das/contracts';
import { HandlesRequest, type CallContext, HandlesAnnouncement } from '@das/messaging';
import { NODE_ID } from '@das/platform';
import { Controller, Inject } from '@nestjs/common';
import type { NodeId } from '@das/kernel';
import { toCoordinatorMessage } from '@das/election';
import { ElectionService } from './election.service.js';

/** Passes received messages to the election service, unless they are for another node. Makes no decisions. */
@Controller()
export class ElectionController {
  constructor(
    @Inject(NODE_ID) private readonly node: NodeId,
    private readonly election: ElectionService,
  ) {}

  @HandlesAnnouncement(electionCall)
  onCall({ from, round, yields, preempt }: BodyOf<typeof electionCall>): void {
    this.election.handleMessage({ kind: 'election', from, round, yields, preempt });
  }

  @HandlesAnnouncement(electionOk)
  onOk({ from, round, leader }: BodyOf<typeof electionOk>): void {
    this.election.handleMessage({ kind: 'ok', from, round, leader });
  }

  @HandlesAnnouncement(coordinator)
  onCoordinator(body: BodyOf<typeof coordinator>): void {
    this.election.handleMessage(toCoordinatorMessage(body));
  }

  @HandlesAnnouncement(raftMessage)
  onRaftMessage({ from, to, voters, list, message }: BodyOf<typeof raftMessage>): void {
    if (to === this.node) this.election.handleMessage({ ...message, from, voters, list });
  }

  @HandlesAnnouncement(splitterHeartbeat)
  onSplitterHeartbeat({ epoch }: BodyOf<typeof splitterHeartbeat>): void {
    this.election.handle({ kind: 'splitterHeartbeat', epoch });
  }

  @HandlesAnnouncement(membershipMetrics)
  onMetrics({ node, healthScore }: BodyOf<typeof membershipMetrics>): void {
    if (node === this.node) this.election.handle({ kind: 'health', score: healthScore });
  }

  @HandlesAnnouncement(memberJoined, memberSuspected, memberDead, memberLeft, memberUpdated)
  onMember({ reportedBy, member }: MemberReport, call: CallContext): void {
    if (reportedBy !== this.node) return;
    this.election.handleMember(member);
    if (call.gap === true) void this.election.readMembers();
  }

  @HandlesRequest(readRunningPolicies)
  readPolicies(): ReplyOf<typeof readRunningPolicies> {
    return { texts: this.election.policies };
  }

  @HandlesRequest(getLeader)
  getLeader(): ReplyOf<typeof getLeader> {
    return this.election.findLeader();
  }
}
