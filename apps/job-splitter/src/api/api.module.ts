import { type MiddlewareConsumer, Module, type NestModule } from '@nestjs/common';
import { APP_FILTER } from '@nestjs/core';
import { CommonSettings, NEW_ID, READINESS, type Readiness } from '@das/platform';
import { AuthMiddleware } from './auth.middleware.js';
import { ObjectClient } from '@das/objects';
import { Cluster } from '../cluster/cluster.js';
import { ClusterController } from './cluster.controller.js';
import { CodeBundles } from '../submission/code-bundles.js';
import { CodeController } from './code.controller.js';
import { ApiSettings, apiLimits } from '../config.js';
import { JobCreator } from '../submission/job-creator.js';
import { EventsController } from './events.controller.js';
import { Failures } from '../jobs/failures.js';
import { FilesController } from './files/files.controller.js';
import { JobFiles } from '../jobs/results/job-files.js';
import { FollowResults } from '../jobs/results/follow-results.js';
import { JobStoreClient } from '../job-store-client.js';
import { JobSignals } from '../jobs/job-end-signals.js';
import { JobStream } from '../jobs/job-stream.js';
import { History } from '../dashboard/history.js';
import { LiveController } from './page/live.controller.js';
import { LiveState } from '../dashboard/live-state.js';
import { GossipKeyRotation } from '../cluster/gossip-key-rotation.js';
import { Jobs } from '../jobs/jobs.js';
import { JobsBusController } from './jobs.bus.controller.js';
import { JobsController } from './jobs.controller.js';
import { LocksController } from './locks.controller.js';
import { Locks } from '../cluster/locks.js';
import { CommandOutput } from '../jobs/command-output.js';
import { OutputController } from './output.controller.js';
import { Nodes } from '../cluster/nodes.js';
import { NodesController } from './nodes.controller.js';
import { MembersController } from './members.controller.js';
import { Metrics, MetricsMiddleware } from '../metrics.js';
import { ObjectsController } from './files/objects.controller.js';
import { PageController } from './page/page.controller.js';
import { PageFiles } from '../dashboard/page-files.js';
import { PartialResults } from '../jobs/results/partial-results.js';
import { ProblemFilter } from './problem.filter.js';
import { Retrier } from '../submission/retrier.js';
import { RestAddress } from './rest-address.js';
import { Results } from '../jobs/results/results.js';
import { RunningUploads } from '../submission/input/running-uploads.js';
import { Scripts } from '../submission/scripts.js';
import { ScriptsController } from './page/scripts.controller.js';
import { SessionController } from './page/session.controller.js';
import { SessionKeys } from '../dashboard/session-keys.js';
import { Sessions } from '../dashboard/sessions.js';
import { StoredSubmissions } from '../submission/stored-submissions.js';
import { Submitter } from '../submission/submitter.js';
import { REST_TOKEN, TokenCheck, loadRestToken } from './token-check.js';
import { Heartbeats } from '../heartbeats.js';
import { Timelines } from '../dashboard/timelines.js';
import { WaitingReasons } from '../jobs/waiting-reasons.js';
import { Uploads } from '../submission/input/uploads.js';

/** The API: REST and NATS controllers that share the same services. */
@Module({
  controllers: [
    PageController,
    SessionController,
    // LiveController must come before JobsController. Otherwise JobsController would handle `/v1/jobs/summary`, with `summary` as the ID of
    // a job.
    LiveController,
    ScriptsController,
    JobsController,
    FilesController,
    CodeController,
    ObjectsController,
    EventsController,
    ClusterController,
    MembersController,
    NodesController,
    OutputController,
    JobsBusController,
    LocksController,
  ],
  providers: [
    ApiSettings,
    { provide: REST_TOKEN, useFactory: loadRestToken, inject: [CommonSettings] },
    { provide: SessionKeys, useFactory: (token: string) => new SessionKeys(token), inject: [REST_TOKEN] },
    Sessions,
    TokenCheck,
    { provide: APP_FILTER, useClass: ProblemFilter },
    { provide: READINESS, useFactory: createReadiness, inject: [Cluster] },
    RestAddress,
    JobStoreClient,
    { provide: ObjectClient, useFactory: createObjectClient, inject: [JobStoreClient, NEW_ID] },
    JobSignals,
    Scripts,
    CodeBundles,
    RunningUploads,
    JobCreator,
    Uploads,
    Submitter,
    StoredSubmissions,
    Retrier,
    Jobs,
    WaitingReasons,
    Heartbeats,
    JobStream,
    CommandOutput,
    Results,
    FollowResults,
    PartialResults,
    Failures,
    JobFiles,
    Cluster,
    Nodes,
    GossipKeyRotation,
    Locks,
    LiveState,
    History,
    Timelines,
    PageFiles,
    Metrics,
  ],
})
export class ApiModule implements NestModule {
  /** The metrics middleware comes first, so that it also counts rejected requests. */
  configure(consumer: MiddlewareConsumer): void {
    consumer.apply(MetricsMiddleware, AuthMiddleware).forRoutes('{*path}');
  }
}

function createReadiness(cluster: Cluster): Readiness {
  return () => cluster.checkReadiness();
}

function createObjectClient(store: JobStoreClient, createId: () => string): ObjectClient {
  return new ObjectClient((operation, body, raw) => {
    return store.retry(apiLimits.storeTimeoutMs, () => store.ask(operation, body, raw));
  }, createId);
}
