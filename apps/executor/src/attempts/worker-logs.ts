import { isAbsolute } from 'node:path';
import type { Assignment, OutputPiece } from '@das/contracts';
import type { SecretMask } from '@das/environments';
import type { Clock, JobId, NodeId } from '@das/kernel';
import { FolderObjectStorage, OutputStorage, type WritePage } from '@das/objects';
import { CLOCK, LOGGER, type Logger, NEW_ID, NODE_ID } from '@das/platform';
import { freeMemory } from '@das/platform/basics';
import type { EvictionCause, LogBounds, LogListener, PooledWorker } from '@das/workers';
import { Inject, Injectable } from '@nestjs/common';
import { ItemOutputs } from '../commands/item-outputs.js';
import { LiveOutput } from '../commands/live-output.js';
import { ExecutorSettings } from '../config.js';
import { Upload } from '../files/upload.js';
import { JobLogsService } from '../output/job-logs.service.js';
import { LogLines } from '../output/log-lines.js';
import type { AttemptTask, RunState } from './parts/part-context.js';

/** The printed output of a worker and its commands during one attempt. */
export interface WorkerLog {
  /** The output of the items of a command. */
  readonly outputs: ItemOutputs;
  /** Set by {@link close}. Resolves when the lines are stored. */
  stored?: Promise<void>;
  readonly close: () => void;
}

const evictionTexts: Record<EvictionCause, string> = {
  memory:
    'Other work needs the memory of the idle ones. Use fewer different pools and scripts at a time, or give the node more memory (DAS_MEMORY_MB)',
  count:
    'The node has too many idle workers. Use fewer different pools and scripts at a time, and put values that vary into the items instead of the parameters',
};

/** Adds all that a worker and its commands print to the log of the job. */
@Injectable()
export class WorkerLogs {
  /** Set if the storage is a folder of this machine. */
  readonly #writePage: WritePage | undefined;

  constructor(
    @Inject(NODE_ID) private readonly node: NodeId,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(NEW_ID) private readonly createId: () => string,
    private readonly logs: JobLogsService,
    private readonly storage: OutputStorage,
    { DAS_OBJECTS: where = '' }: ExecutorSettings,
    @Inject(LOGGER) private readonly log: Logger,
  ) {
    const folder = isAbsolute(where) ? new FolderObjectStorage(where) : undefined;
    this.#writePage = folder?.tryPut.bind(folder);
  }

  open(worker: PooledWorker, task: AttemptTask, run: RunState): WorkerLog {
    const { spec, assignment } = task;
    const { mask, hooks } = run.setup;
    // An exclusive job belongs to one program, which copies the log to its own streams.
    const isExclusive = spec.input.kind === 'blocks' && spec.input.open?.exclusive === true;
    const lines = this.openLines(assignment, run.bounds, mask, isExclusive);
    const onPrint: LogListener = (stream, text) => {
      if (stream === 'stderr') hooks?.watchStderr?.(mask.hideInText(text));
      lines.addLogText(stream, text);
    };
    worker.onPrint = onPrint;
    // The program of a pool shows its log, and also wants to see an error that a timer causes between two calls.
    const endsWithPart = spec.workerKey !== undefined && !isExclusive;
    const log: WorkerLog = {
      outputs: this.#openOutputs(task, run, lines),
      close() {
        if (endsWithPart && worker.onPrint === onPrint) worker.onPrint = undefined;
        log.outputs.close();
        log.stored = lines.finish();
      },
    };
    return log;
  }

  openLines(assignment: Assignment, bounds: LogBounds, mask: SecretMask, hasPartialLines = false): LogLines {
    const { node, clock, logs } = this;
    return new LogLines({ node, clock, logs, assignment, bounds, hasPartialLines }, mask);
  }

  /** Returns a listener that adds the output of a shared worker to the log of this node, because its job is unknown. */
  openUnowned(
    { process: { pid } }: PooledWorker,
    assignment: Assignment,
    bounds: LogBounds,
    mask: SecretMask,
  ): LogListener {
    const { node, clock, log } = this;
    const logs: Pick<JobLogsService, 'add' | 'end'> = {
      add: ({ stream }, lines) => log.info({ worker: pid, stream }, `a shared worker has printed: ${lines.join('\n')}`),
      end: () => Promise.resolve(),
    };
    return new LogLines({ node, clock, logs, assignment, bounds, hasPartialLines: false }, mask).addLogText;
  }

  /** Adds a note to a job whose workers this node stops and starts again repeatedly. */
  warnOfRestarts(job: JobId, cause: EvictionCause): void {
    const event = `on ${this.node}, workers of this code are stopped and started again repeatedly, which costs time`;
    void this.logs.note(job, 'restarts', `${event}. ${evictionTexts[cause]}`);
  }

  /** Connects the output of a command's items to the storage, the log and the events of its job. */
  #openOutputs({ spec, assignment, input }: AttemptTask, state: RunState, lines: LogLines): ItemOutputs {
    const { node, clock } = this;
    const { command } = spec;
    const { job, jobSlot: slot } = assignment;
    const { mask, hooks } = state.setup;
    const writePage = this.#writePage ?? hooks?.writePage;
    const run = command?.live === true ? this.createId() : undefined;
    const send = (pieces: OutputPiece[]): Promise<void> =>
      this.logs.append({ event: 'output', job, at: clock.now(), node, run: run ?? '', slot, pieces });
    return new ItemOutputs({
      logBytesMax: state.bounds.logBytes,
      mask,
      findItemText: input.findText,
      onLost: (item) => state.stopper.stop('disk', item),
      startUpload: () => new Upload((bytes) => this.storage.store(freeAfterUse(bytes), job, writePage)),
      origin: { ...(command?.timed === true && { node }), ...(run !== undefined && { run }) },
      live: run === undefined ? undefined : new LiveOutput(clock, send),
      log: (text) => {
        hooks?.watchStderr?.(mask.hideInText(text));
        // A command that returns JSON has only a value as its result.
        lines.addItemStderr(text, command?.results === 'text');
      },
    });
  }
}

/** The storage copies each chunk into a page before it takes the next one. */
async function* freeAfterUse(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void> {
  for await (const chunk of chunks) {
    yield chunk;
    freeMemory([chunk]);
  }
}
