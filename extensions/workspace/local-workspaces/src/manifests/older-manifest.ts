import { DasError } from '@das/kernel';

/** A manifest or a local record lacks facts that 0.3.0 records. Defaults could change a result, so its job cannot continue (ADR 19). */
export class OlderManifestError extends DasError {
  readonly code = 'MANIFEST_TOO_OLD';
  readonly retryable = false;

  constructor(file: string) {
    super(`a version before 0.3.0 has written the record ${file} of a job, and this version cannot continue that job`, {
      hint: 'finish the job with DAS Node 0.3.0; or delete that file, and run all its items again with `das run`',
    });
  }
}

/** For work on the manifests of all jobs, which one older job must not stop. Its own commands report the error. */
export function ignoreOlderManifest(error: unknown): undefined {
  if (!(error instanceof OlderManifestError)) throw error;
}
