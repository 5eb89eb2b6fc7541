import type { LaunchedProcess } from '@das/sandbox';
import type { WorkerStateFile } from '../ports/runtime.js';
import type { WorkerStart } from '../protocol/executor-messages.js';
import { FramedWorker } from '../protocol/framed-worker.js';
import { readHelperFile } from './worker-files.js';

/** The executor's end of the channel to a JavaScript worker. */
export class NodeWorker extends FramedWorker {
  /** The worker gives the handlers of `beforeExit` 5 s (clean-up.mjs). The handlers of `exit` follow. */
  readonly exitMs = 7_000;

  constructor(process: LaunchedProcess, stateFile: WorkerStateFile, start: WorkerStart) {
    super(process, stateFile, start, readHelperFile);
  }
}
