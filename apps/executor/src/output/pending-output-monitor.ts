import type { PendingOutput } from '@das/contracts';
import { describePendingOutput } from '@das/executor-core';
import type { NodeId } from '@das/kernel';
import { LOGGER, type Logger, NODE_ID } from '@das/platform';
import { Inject, Injectable } from '@nestjs/common';
import { ExecutorSettings, getSpoolFolder } from '../config.js';
import { OutputBudget } from './output.js';
import { Outbox } from './outbox.js';

/**
 * Reports problems with output that waits for the store, such as a full disk. While a problem lasts, every heartbeat contains a warning.
 * The log shows only the start and the end of the problem.
 */
@Injectable()
export class PendingOutputMonitor {
  #reported: string | undefined;

  constructor(
    @Inject(NODE_ID) private readonly node: NodeId,
    @Inject(LOGGER) private readonly log: Logger,
    private readonly settings: ExecutorSettings,
    private readonly outputBudget: OutputBudget,
    private readonly outbox: Outbox,
  ) {}

  look(): PendingOutput {
    const { outputBudget } = this;
    const folder = getSpoolFolder(this.settings, this.node);
    const { bytes: spooledBytes, bytesMax: spoolBytesMax, files: spooled, torn, trouble } = this.outbox.figures;
    const memory = { memoryBytes: outputBudget.bytes, memoryBytesMax: outputBudget.bytesMax, full: outputBudget.full };
    const notice = describePendingOutput({ ...memory, spooledBytes, spoolBytesMax, trouble, folder });
    this.#logChange(notice);
    return {
      memoryBytes: outputBudget.bytes,
      full: outputBudget.full,
      spooledBytes,
      spooled,
      torn,
      ...(notice === undefined ? {} : { warning: notice.words }),
    };
  }

  /**
   * Logs a line only if the kind of problem has changed. The text is not compared, because it contains numbers that change with every
   * heartbeat.
   */
  #logChange(notice: ReturnType<typeof describePendingOutput>): void {
    if (notice?.kind === this.#reported) return;
    this.#reported = notice?.kind;
    if (notice === undefined) this.log.info({}, 'the output buffer works normally again');
    else this.log.warn({ trouble: notice.kind }, notice.words);
  }
}
