import type { Environment } from '@das/environments';
import type { Clock } from '@das/kernel';
import { ObjectClient } from '@das/objects';
import { CLOCK, NEW_ID } from '@das/platform';
import { LockClient, StoppedError, StoreClient } from '@das/store-client';
import { Inject, Injectable } from '@nestjs/common';
import { FileSpool } from '../../files/file-spool.js';
import { InputFiles } from '../../files/input-files.js';
import { type OpenedObject, ScriptObjects } from '../../files/script-objects.js';
import { JobLogsService } from '../../output/job-logs.service.js';
import { OutputBudget } from '../../output/output.js';
import { WorkersService } from '../../workers/workers.service.js';
import type { AttemptTask, RunState } from './part-context.js';
import { PartResults, type ResultServices } from './part-results.js';
import { StartPermits, StartTimes } from './start-times.js';

/** Connects the results of an attempt to the providers that store them, and to those that answer the requests of its script. */
@Injectable()
export class PartResultsFactory {
  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(NEW_ID) private readonly createId: () => string,
    private readonly workers: WorkersService,
    private readonly store: StoreClient,
    private readonly outputBudget: OutputBudget,
    private readonly fileSpool: FileSpool,
    private readonly logs: JobLogsService,
    private readonly locks: LockClient,
    private readonly starts: StartTimes,
    private readonly objects: ObjectClient,
    private readonly inputFiles: InputFiles,
  ) {}

  create(task: AttemptTask, run: RunState, environment: Partial<Environment>): PartResults {
    const { clock, workers, store, outputBudget, fileSpool, logs, locks } = this;
    const starts = run.early.withhold(new StartPermits(this.starts, task.assignment.job, task.input.signal));
    const objects = this.#createScriptObjects(task, run);
    const onCommit: ResultServices['onCommit'] = (request) => environment.onCommit?.(request);
    const services = { clock, store, outputBudget, fileSpool, logs, locks, starts, objects, onCommit };
    return new PartResults(services, { ...task, run, workers, runId: this.createId(), assignedAt: clock.now() });
  }

  /** Returns the objects that the script can open and store. */
  #createScriptObjects({ assignment, input }: AttemptTask, run: RunState): ScriptObjects {
    const { job, kind, from } = assignment;
    const open = async (sha256: string): Promise<OpenedObject> => {
      if (run.worker === undefined) throw new StoppedError();
      return this.inputFiles.openObject(run.worker, sha256, job);
    };
    return new ScriptObjects(job, this.objects, open, this.clock, input.signal, {
      items: kind === 'map' ? assignment : { from, to: from + 1 },
      bytesPerItem: run.bounds.outputFileBytes,
    });
  }
}
