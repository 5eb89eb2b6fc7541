import type { CredentialError, FinishWork } from '@das/platform';

/** A node with running services. */
export interface RunningNode {
  /** Base URL of the REST API. Undefined if the node does not run the job-splitter. */
  readonly rest: string | undefined;
  /** Lets the executor finish its running items, while the other services still work. */
  readonly finishWork: FinishWork;
  /** Stops the services in the reverse order of their start. */
  stop(): Promise<void>;
}

/** Message from a node to the supervisor that started it. */
export type Notice =
  /** The settings are valid, and the credential is written. */
  | { readonly kind: 'configured' }
  | { readonly kind: 'started'; readonly rest: string | undefined }
  /** These services have started, each in the process with this ID. */
  | { readonly kind: 'services'; readonly pids: Readonly<Record<string, number>> }
  /** The NATS servers have announced these addresses. */
  | { readonly kind: 'brokers'; readonly addresses: readonly string[] }
  /** The state of the executor has changed. The supervisor validates the report. */
  | { readonly kind: 'report'; readonly report: unknown }
  /** The start waits for a step that may take any time, such as a migration. */
  | { readonly kind: 'progress'; readonly message: string }
  /** The executor asks the supervisor to stop the node. */
  | { readonly kind: 'retired'; readonly message: string }
  /** `isFinal`: a restart cannot help. */
  | {
      readonly kind: 'failed';
      readonly message: string;
      readonly isFinal?: boolean;
      readonly refusal?: CredentialError['refusal'];
    };

/**
 * Notifies the supervisor. Resolves when the message is sent. If there is no supervisor, for example in a container, resolves immediately.
 */
export function notifySupervisor(notice: Notice): Promise<void> {
  if (!process.connected) return Promise.resolve();
  return new Promise((resolve) => void process.send?.(notice, undefined, undefined, () => resolve()));
}

/** Calls `listener` when the parent process has exited for any reason. The IPC channel to the parent closes at that time. */
export function onParentExit(listener: () => void): void {
  if (!process.send) return;
  if (process.connected) process.once('disconnect', listener);
  else listener();
}

/**
 * Resolves when the supervisor reports that Postgres runs, and rejects if `stopped` resolves first. Returns undefined if the supervisor did
 * not start this node together with Postgres.
 */
export function waitForDatabase(stopped: Promise<void>): Promise<void> | undefined {
  if (!process.argv.includes('--wait-for-database')) return undefined;
  const started = new Promise<void>((resolve, reject) => {
    process.on('message', (message: { readonly kind?: string }) => message.kind === 'databaseStarted' && resolve());
    void stopped.then(() => reject(new Error('the node was stopped before Postgres had started')));
  });
  // The caller awaits the promise only after it has loaded the services.
  started.catch(() => undefined);
  return started;
}
