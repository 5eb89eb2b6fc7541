import { createHash } from 'node:crypto';
import { createServer } from 'node:net';
import { type ClusterClient, ProblemError } from '@das/api-client';
import type { Cancel } from '@das/kernel';
import type { WorkspaceManifest, ManifestFolder } from '@das/local-workspaces';
import type { ProcessIo } from '../../process-io.js';
import type { Presenter } from '../../presenter.js';

/** Pause after a request has failed on all nodes (ms). */
export const retryMs = 1_000;

/** Returns whether the cluster has refused a request, so that repeating it cannot help. */
export const isFinalError = (error: unknown): error is ProblemError =>
  error instanceof ProblemError && error.status < 500 && error.problem.code !== 'BODY_TIMEOUT';

/** The command in whose terminal a file service may ask questions. */
export interface QuestionTerminal {
  readonly io: ProcessIo;
  /** Aborts when the job needs no more answers. */
  readonly withdrawn: AbortSignal;
}

/** A job, and what its file service needs. */
export interface ServedJob {
  readonly client: ClusterClient;
  readonly job: string;
  readonly manifest: WorkspaceManifest;
  readonly manifests: ManifestFolder;
  /** Whether the user trusts the cluster. Otherwise the service refuses every request. */
  readonly isTrusted: boolean;
  /** Returns the tokens that no node may get. It reads files, and most jobs never need it. */
  readonly listTokens: () => readonly string[];
  /** Returns the home whose supervisor may be logged in to nodes of the job. */
  readonly getHome: () => string;
  /** The hosts for the note about their access. Omitted if no person reads that note. */
  readonly announcedHosts?: readonly string[];
  readonly terminal?: QuestionTerminal | undefined;
  readonly note: Presenter['note'];
}

/** Makes this process the only file service of a job. The name of the lock comes from the key, which other users do not know. */
export const takeServiceLock = (key: string): Promise<Cancel | undefined> =>
  takeLock(`das-files-${createHash('sha256').update(`file service ${key}`).digest('hex')}`);

/**
 * Returns the function that releases a lock, or undefined if another process has it. The lock is an abstract socket, so it ends with its
 * process and leaves no file.
 * @throws the error of the system.
 */
export function takeLock(name: string): Promise<Cancel | undefined> {
  return new Promise((resolve, reject) => {
    const server = createServer((socket) => socket.destroy());
    server.on('error', (error: NodeJS.ErrnoException) =>
      error.code === 'EADDRINUSE' ? resolve(undefined) : reject(error),
    );
    server.listen(`\0${name}`, () => resolve(() => void server.close()));
  });
}
