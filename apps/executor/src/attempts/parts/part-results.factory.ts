import { type Assignment, type JobSpec, getMode } from '@das/contracts';
import type { Environment } from '@das/environments';
import type { Clock } from '@das/kernel';
import { CLOCK, NEW_ID } from '@das/platform';
import { LockClient, StoppedError } from '@das/store-client';
import { Inject, Injectable } from '@nestjs/common';
import type { CommandRun } from '../../commands/command-run.js';
import { FileSpool } from '../../files/file-spool.js';
import { type OpenedObject, ScriptObjects } from '../../files/script-objects.js';
import { JobLogsService } from '../../output/job-logs.service.js';
import { OutputBudget } from '../../output/output.js';
import { WorkersService } from '../../workers/workers.service.js';
import { competesForMemory } from '../stopping/job-limits.js';
import type { RunState } from './part-context.js';
import { type PartInput, PartInputFactory } from './part-input.js';
import { PartResults, type ResultsContext } from './part-results.js';
import { StartPermits, StartTimes } from './start-times.js';

/** The objects of an attempt from which its results come. */
interface ResultSources {
  readonly spec: JobSpec;
  readonly assignment: Assignment;
  readonly signal: AbortSignal;
  readonly input: PartInput;
  readonly command: CommandRun | undefined;
  readonly run: RunState;
}

/** Connects the results of an attempt to the providers that store them, and to those that answer the requests of its script. */
@Injectable()
export class PartResultsFactory {
  constructor(
    @Inject(CLOCK) readonly clock: Clock,
    @Inject(NEW_ID) private readonly createId: () => string,
    readonly locks: LockClient,
    readonly fileSpool: FileSpool,
    readonly logs: JobLogsService,
    private readonly workers: WorkersService,
    private readonly inputs: PartInputFactory,
    private readonly starts: StartTimes,
    private readonly outputBudget: OutputBudget,
  ) {}

  create(sources: ResultSources, environment: Environment): PartResults {
    const context = { ...this.#describeNode(sources), ...this.#describeRun(sources) };
    const onCommit: ResultsContext['onCommit'] = (request) => environment.onCommit?.(request);
    return new PartResults(this, sources.spec, sources.assignment, { ...context, onCommit });
  }

  #describeNode({ spec, assignment, run }: ResultSources) {
    const { node, slots, sandbox } = this.workers;
    return {
      node,
      sandbox: getMode(spec) === 'sandbox' ? sandbox.layer : undefined,
      store: this.inputs.store,
      outputBudget: this.outputBudget,
      competesForMemory: competesForMemory(run.bounds, slots),
      hasAllSlots: (assignment.slots ?? 1) >= slots,
    };
  }

  #describeRun(sources: ResultSources) {
    const { spec, assignment, signal, input, command, run } = sources;
    return {
      run: this.createId(),
      signal,
      inputSignal: input.signal,
      items: input,
      command,
      bounds: run.bounds,
      stopper: run.stopper,
      objects: this.#createScriptObjects(sources),
      starts: run.early.withhold(new StartPermits(this.starts, assignment.job, input.signal)),
      getOutputs: () => run.log!.outputs,
      hideSecrets: (failure) => run.setup.mask.hideInFailure(failure),
      findItemText: (item) => (spec.command === undefined || input.hasFiles ? undefined : input.findText(item)),
      readFetchedBytes: () => run.setup.hooks?.readFetchedBytes?.(),
    } satisfies Partial<ResultsContext>;
  }

  /** Returns the objects that the script can open and store. */
  #createScriptObjects({ assignment, input, run }: ResultSources): ScriptObjects {
    const { job, kind, from } = assignment;
    const open = async (sha256: string): Promise<OpenedObject> => {
      if (run.worker === undefined) throw new StoppedError();
      return this.inputs.inputFiles.openObject(run.worker, sha256, job);
    };
    return new ScriptObjects(job, this.inputs.objects, open, this.clock, input.signal, {
      items: kind === 'map' ? assignment : { from, to: from + 1 },
      bytesPerItem: run.bounds.outputFileBytes,
    });
  }
}
