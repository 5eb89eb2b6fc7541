import { type Clock, withTimeout } from '@das/kernel';
import { CLOCK } from '@das/platform';
import { Flusher } from '@das/local-workspaces';
import { Inject, Injectable, type OnModuleDestroy } from '@nestjs/common';
import { BundleCaches } from './code/bundle-caches.js';
import { MountEnvironments } from './environments/mount-environments.js';
import { NodeService } from './node/node.service.js';
import { JobLogsService } from './output/job-logs.service.js';
import { Outbox } from './output/outbox.js';
import { RemoteJobs } from './remote/remote-jobs.js';
import { StopSignal } from './store/stop-signal.js';
import { WorkersService } from './workers/workers.service.js';

/** Time for which a stop waits for the last flush (ms). A slower flush continues without this process. */
const lastFlushMs = 3_000;

/**
 * Shuts the executor down. The modules cannot do that themselves, because Nest would stop them in the reverse order of their start. The
 * workers start first, but they must exit before their bundles are deleted and their files are flushed (ADR 153).
 */
@Injectable()
export class ExecutorService implements OnModuleDestroy {
  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    private readonly node: NodeService,
    private readonly outbox: Outbox,
    private readonly stopSignal: StopSignal,
    private readonly remoteJobs: RemoteJobs,
    private readonly mounts: MountEnvironments,
    private readonly logs: JobLogsService,
    private readonly workers: WorkersService,
    private readonly bundles: BundleCaches,
    private readonly flusher: Flusher,
  ) {}

  /**
   * Runs before the connection to the message bus is closed, because the leader must receive the reports. It also runs after a failed
   * start, so each step must work for a provider that has not started.
   */
  async onModuleDestroy(): Promise<void> {
    await this.node.stop();
    await this.outbox.close();
    this.stopSignal.abort();
    const closingRemote = Promise.all([this.remoteJobs.close(), this.mounts.close()]);
    await this.logs.flush();
    await Promise.all([this.workers.close(), closingRemote]);
    await this.bundles.ofJobs.close();
    await withTimeout(this.clock, lastFlushMs, this.flusher.close(), () => undefined);
  }
}
