import {
  type AttemptFinished,
  type BodyOf,
  type ExecutorHeartbeat,
  type MembershipMetrics,
  type JobState,
  type MemberReport,
  type ReplyOf,
  type RequestOf,
  attemptFinished,
  clusterActivity,
  clusterStatus,
  coordinator,
  examineNode,
  executorHeartbeat,
  isJobEnded,
  jobEnded,
  memberLeft,
  membershipMetrics,
  nodeMetrics,
  reporterPresence,
  runChecks,
  serviceLog,
  slotHistory,
  takePage,
} from '@das/contracts';
import { HandlesRequest, HandlesAnnouncement } from '@das/messaging';
import type { Clock } from '@das/kernel';
import { CLOCK } from '@das/platform';
import { Controller, Inject } from '@nestjs/common';
import { AlertMonitor } from './alerts/alert-monitor.js';
import { Examiner } from './alerts/examiner.js';
import { listFindings } from './core/alerts/cluster-checks.js';
import { TelemetryView } from './core/view.js';
import { Reporter } from './reporter.js';
import { TelemetryService } from './telemetry.service.js';
import { JobTracer } from './traces/job-tracer.js';

/** Maximum number of alerts in a reply. Active alerts come first. */
const alertsMax = 100;

/** Passes received messages to the {@link TelemetryView}, and replies to requests with its figures. */
@Controller()
export class TelemetryController {
  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    private readonly view: TelemetryView,
    private readonly telemetry: TelemetryService,
    private readonly alerts: AlertMonitor,
    private readonly reporter: Reporter,
    private readonly traces: JobTracer,
    private readonly examiner: Examiner,
  ) {}

  @HandlesAnnouncement(executorHeartbeat)
  onHeartbeat(heartbeat: ExecutorHeartbeat): void {
    this.view.recordHeartbeat(heartbeat, this.clock.monotonic(), this.clock.now());
  }

  @HandlesAnnouncement(attemptFinished)
  onFinished(finished: AttemptFinished): void {
    this.view.recordFinished(finished, this.clock.monotonic());
  }

  @HandlesAnnouncement(serviceLog)
  onLog(line: BodyOf<typeof serviceLog>): void {
    this.telemetry.handleLog(line);
  }

  @HandlesAnnouncement(membershipMetrics)
  onMembership(report: MembershipMetrics): void {
    this.view.recordMembership(report);
  }

  @HandlesAnnouncement(reporterPresence)
  onPresence(presence: BodyOf<typeof reporterPresence>): void {
    this.reporter.record(presence);
  }

  @HandlesAnnouncement(coordinator)
  onCoordinator({ leader, term, resigned }: BodyOf<typeof coordinator>): void {
    this.view.recordLeader(term, resigned, this.clock.monotonic());
    this.view.activity.recordLeader(leader, term, this.clock.now());
  }

  @HandlesAnnouncement(jobEnded)
  onJobEnded({ job, state }: BodyOf<typeof jobEnded>): void {
    this.view.recordJobEnd(state, this.clock.monotonic());
    if (isJobEnded(state as JobState) && this.reporter.sendsTraces()) this.traces.traceJob(job);
  }

  @HandlesAnnouncement(memberLeft)
  onLeft({ member }: MemberReport): void {
    this.view.activity.recordLeft(member.node, this.clock.now());
  }

  @HandlesRequest(clusterStatus)
  getStatus(page: RequestOf<typeof clusterStatus>): ReplyOf<typeof clusterStatus> {
    const { entries, ...position } = takePage(this.view.listStatus(this.clock.monotonic()), ({ node }) => node, page);
    return { nodes: entries, ...position };
  }

  @HandlesRequest(clusterActivity)
  getActivity(): ReplyOf<typeof clusterActivity> {
    const { activity } = this.view;
    return { changes: activity.listChanges(), alerts: activity.endReturned(this.alerts.read()).slice(0, alertsMax) };
  }

  @HandlesRequest(nodeMetrics)
  getMetrics(): ReplyOf<typeof nodeMetrics> {
    return { text: this.telemetry.formatMetrics() };
  }

  @HandlesRequest(runChecks)
  async runChecks(): Promise<ReplyOf<typeof runChecks>> {
    return { findings: listFindings(await this.examiner.examineCluster()) };
  }

  @HandlesRequest(examineNode)
  examine({ addresses }: RequestOf<typeof examineNode>): Promise<ReplyOf<typeof examineNode>> {
    return this.examiner.examineSelf(addresses);
  }

  @HandlesRequest(slotHistory)
  getHistory({ minutes }: RequestOf<typeof slotHistory>): ReplyOf<typeof slotHistory> {
    return this.view.history.read(minutes, this.clock.now());
  }
}
