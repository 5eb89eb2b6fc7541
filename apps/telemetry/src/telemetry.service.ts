import type { BodyOf, serviceLog } from '@das/contracts';
import { BUS, CLOCK, LOGGER, type Logger, NODE_ID } from '@das/platform';
import { Inject, Injectable, type OnApplicationBootstrap, type OnApplicationShutdown } from '@nestjs/common';
import type { Cancel, NodeId, Clock } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import { TelemetryView } from './core/view.js';
import { ReporterService } from './reporter.service.js';

/**
 * Interval at which the use of the slots is recorded (ms). The shortest step of the history lasts 2 s, so each step contains at least one
 * record.
 */
const sampleMs = 1_000;

/** Samples the {@link TelemetryView}, and logs the messages of other services. */
@Injectable()
export class TelemetryService implements OnApplicationBootstrap, OnApplicationShutdown {
  #stopSampling: Cancel = () => undefined;

  constructor(
    @Inject(NODE_ID) private readonly node: NodeId,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly log: Logger,
    @Inject(BUS) private readonly bus: ServiceBus,
    private readonly view: TelemetryView,
    private readonly reporter: ReporterService,
  ) {}

  onApplicationBootstrap(): void {
    this.#stopSampling = this.clock.callEvery(sampleMs, () => {
      if (this.reporter.isCollector) this.view.sample(this.clock.monotonic(), this.clock.now(), this.bus.connected);
    });
  }

  onApplicationShutdown(): void {
    this.#stopSampling();
  }

  /**
   * Logs a message of another service at level `info`, even if it is a warning. A warning would be published to the cluster again, received
   * here and logged again, without end.
   * Messages of this node are already in its log, so they get the level `debug`.
   */
  handleLog(line: BodyOf<typeof serviceLog>): void {
    this.view.countLogLine(line, this.clock.monotonic());
    const { node, service, level, message, at } = line;
    const fields = { origin: `${node}/${service}`, severity: level, at };
    if (node === this.node) this.log.debug(fields, message);
    else this.log.info(fields, message);
  }
}
