import { type ClusterClient, NoClusterError, ProblemError } from '@das/client';

/** A download fails after this number of consecutive interruptions without new data. */
export const interruptionsMax = 10;
const retryPauseMs = 300;

/** Prepares the next try after a broken connection. */
export async function continueOnNextNode(client: ClusterClient): Promise<void> {
  client.switchNode('closed the connection');
  await client.pause(retryPauseMs);
}

/** Names the file whose bytes the cluster lacks. Returns other errors unchanged. */
export function explainMissing(error: unknown, path: string): unknown {
  if (!(error instanceof ProblemError) || error.problem.code !== 'OBJECT_NOT_FOUND') return error;
  return new ProblemError({
    ...error.problem,
    detail: `the cluster no longer has the content of ${path}`,
    hint: 'run the job again; a restored cluster has the files of ended jobs only from a backup with --objects',
  });
}

export function toInterruptedError(what: string): NoClusterError {
  return new NoClusterError(`the download of ${what} was interrupted ${interruptionsMax} times`);
}

/** The client cannot tell whether the bytes changed on the way or in the storage of the cluster. */
export function toDamagedError(path: string): NoClusterError {
  return new NoClusterError(`the download of ${path} was damaged`, {
    hint: 'repeat the command; if it fails again, the copy in the cluster is damaged, and the job must run again',
  });
}
