import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import {
  type BodyOf,
  type MembershipMetrics,
  type MemberReport,
  type ReplyOf,
  type RequestOf,
  checkSurvival,
  clusterActivity,
  clusterMetrics,
  clusterStatus,
  examineNode,
  listRunningAttempts,
  memberLeft,
  membershipMetrics,
  nodeMetrics,
  reporterPresence,
  rollCall,
  runChecks,
  slotHistory,
  takePage,
} from '@das/contracts';
import { type CallContext, HandlesRequest, HandlesAnnouncement } from '@das/messaging';
import type { Clock } from '@das/kernel';
import { CLOCK } from '@das/platform';
import { Controller, Inject } from '@nestjs/common';
import { AlertMonitorService } from './alerts/alert-monitor.service.js';
import { ClusterChecksService } from './alerts/cluster-checks.service.js';
import { CollectorService } from './collector.service.js';
import { listFindings } from './core/alerts/cluster-checks.js';
import { withoutPrimary } from './core/alerts/survival.js';
import { TelemetryView } from './core/view.js';
import { MetricsService } from './metrics.service.js';
import { ReporterService } from './reporter.service.js';

/** Maximum number of alerts in a reply. Active alerts come first. */
const alertsMax = 100;

/** Passes received messages to the {@link TelemetryView}, and replies to requests with its figures or with the reply of a collector. */
@Controller()
export class TelemetryController {
  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    private readonly view: TelemetryView,
    private readonly metrics: MetricsService,
    private readonly alerts: AlertMonitorService,
    private readonly reporter: ReporterService,
    private readonly collector: CollectorService,
    private readonly examiner: ClusterChecksService,
  ) {}

  @HandlesAnnouncement(membershipMetrics)
  onMembership(report: MembershipMetrics): void {
    this.view.recordMembership(report);
  }

  @HandlesAnnouncement(reporterPresence)
  onPresence(presence: BodyOf<typeof reporterPresence>): void {
    this.reporter.record(presence);
  }

  /** A job-splitter calls the roll even after its election has failed, so this message does not show that the cluster has a leader. */
  @HandlesAnnouncement(rollCall)
  onRollCall({ term }: BodyOf<typeof rollCall>): void {
    this.view.recordTerm(term);
  }

  @HandlesAnnouncement(memberLeft)
  onLeft({ member }: MemberReport): void {
    this.view.activity.recordLeft(member.node, this.clock.now());
  }

  @HandlesRequest(clusterStatus)
  getStatus(page: RequestOf<typeof clusterStatus>, context: CallContext): Promise<ReplyOf<typeof clusterStatus>> {
    return this.collector.ask(clusterStatus, page, context, () => {
      const { entries, ...position } = takePage(this.view.listStatus(this.clock.monotonic()), ({ node }) => node, page);
      return { nodes: entries, ...position };
    });
  }

  @HandlesRequest(listRunningAttempts)
  listAttempts(
    filter: RequestOf<typeof listRunningAttempts>,
    context: CallContext,
  ): Promise<ReplyOf<typeof listRunningAttempts>> {
    return this.collector.ask(listRunningAttempts, filter, context, () =>
      this.view.listAttempts(filter, this.clock.monotonic()),
    );
  }

  @HandlesRequest(clusterActivity)
  getActivity(_: unknown, context: CallContext): Promise<ReplyOf<typeof clusterActivity>> {
    const { activity } = this.view;
    return this.collector.ask(clusterActivity, {}, context, () => ({
      changes: activity.listChanges(),
      alerts: activity.endReturned(this.alerts.read()).slice(0, alertsMax),
    }));
  }

  @HandlesRequest(nodeMetrics)
  async getMetrics(): Promise<ReplyOf<typeof nodeMetrics>> {
    return { text: await this.metrics.formatMetrics('node') };
  }

  @HandlesRequest(clusterMetrics)
  async getClusterMetrics(): Promise<ReplyOf<typeof clusterMetrics>> {
    const compressed = await promisify(gzip)(await this.metrics.formatMetrics('cluster'));
    return { gzip: compressed.toString('base64') };
  }

  @HandlesRequest(runChecks)
  async runChecks(): Promise<ReplyOf<typeof runChecks>> {
    return { findings: listFindings(await this.examiner.examineCluster()) };
  }

  @HandlesRequest(checkSurvival)
  checkSurvival(): Promise<ReplyOf<typeof checkSurvival>> {
    return this.examiner.examineSurvival().then(
      ({ survival }) => survival,
      () => withoutPrimary,
    );
  }

  @HandlesRequest(examineNode)
  examine({ addresses }: RequestOf<typeof examineNode>): Promise<ReplyOf<typeof examineNode>> {
    return this.examiner.examineSelf(addresses);
  }

  @HandlesRequest(slotHistory)
  getHistory({ minutes }: RequestOf<typeof slotHistory>, context: CallContext): Promise<ReplyOf<typeof slotHistory>> {
    return this.collector.ask(slotHistory, { minutes }, context, () =>
      this.view.history.read(minutes, this.clock.now()),
    );
  }
}
