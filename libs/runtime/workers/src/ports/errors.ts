import type { Failure, FallbackTopic, Annotation } from '@das/contracts';
import { DasError } from '@das/kernel';
import type { Exit } from '@das/sandbox';

/** The public error code of a node that cannot provide the own environment of a job. */
export const missingEnvironmentCode = 'WORKSPACE_UNAVAILABLE';

/** The worker process has exited. Results that it sent before are kept, and all others are lost. The caller must use another worker. */
export class WorkerExitedError extends DasError {
  readonly code = 'EXECUTION_WORKER_GONE';
  readonly retryable = true;
  constructor(readonly exit: Exit) {
    super(`the worker process ended (${exit.signal ?? `exit code ${exit.code ?? '?'}`})`);
  }
}

/** This node cannot run the job until its configuration is changed. Nothing was started. Another node can possibly run the job. */
export class NodeIncompatibleError extends DasError {
  readonly code = 'EXECUTION_NODE_UNFIT';
  readonly retryable = false;
  /** For `REMOTE_REFUSED`: the entry in the node statistics of the job. */
  readonly topic: FallbackTopic | undefined;
  annotations: Annotation[] | undefined;
  constructor(
    /** The error code that the job gets if no node can run it. */
    readonly failure:
      | 'VENV_UNAVAILABLE'
      | 'PYTHON_UNAVAILABLE'
      | typeof missingEnvironmentCode
      | 'REMOTE_NEEDED'
      | 'REMOTE_REFUSED'
      | 'REMOTE_FAILED'
      | 'FILES_UNAVAILABLE'
      | 'CLIENT_ABSENT'
      | 'ACCESS_PENDING'
      | 'LANGUAGE_MISSING'
      | 'OBJECTS_UNAVAILABLE'
      | 'OBJECTS_FULL'
      | 'NODE_NONE_FITS',
    message: string,
    hint: string,
    /** For `REMOTE_FAILED`: the failure itself. The leader receives it instead of `message`. */
    readonly failed?: Pick<Failure, 'item' | 'message'> & { readonly exitCode?: number | undefined },
  ) {
    super(message, { hint });
  }

  /** Says what the message and the hint mean for a client. */
  annotate(annotations: Annotation[] | undefined): this {
    this.annotations = annotations;
    return this;
  }
}
