import { ExecutorExtension } from '@das/environments';
import { Injectable, type OnModuleDestroy, Optional } from '@nestjs/common';
import { BundleCaches } from './code/bundle-caches.js';
import { NodeService } from './node/node.service.js';
import { JobLogsService } from './output/job-logs.service.js';
import { Outbox } from './output/outbox.js';
import { StopSignal } from './store/stop-signal.js';
import { WorkersService } from './workers/workers.service.js';

/**
 * Shuts the executor down. The modules cannot do that themselves, because Nest would stop them in the reverse order of their start. The
 * workers start first, but they must exit before their bundles are deleted and their files are flushed (ADR 21).
 */
@Injectable()
export class ExecutorService implements OnModuleDestroy {
  constructor(
    private readonly node: NodeService,
    private readonly outbox: Outbox,
    private readonly stopSignal: StopSignal,
    private readonly logs: JobLogsService,
    private readonly workers: WorkersService,
    private readonly bundles: BundleCaches,
    @Optional() private readonly extension?: ExecutorExtension,
  ) {}

  /**
   * Runs before the connection to the message bus is closed, because the leader must receive the reports. It also runs after a failed
   * start, so each step must work for a provider that has not started.
   */
  async onModuleDestroy(): Promise<void> {
    await this.node.stop();
    await this.outbox.close();
    this.stopSignal.abort();
    const disconnecting = this.extension?.disconnect();
    await this.logs.flush();
    await Promise.all([this.workers.close(), disconnecting]);
    await this.bundles.ofJobs.close();
    await this.extension?.close();
  }
}
