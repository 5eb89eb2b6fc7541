import type { LogFields, Logger } from '../logging.js';

/** One action that concerns security. No field may contain code, items or secrets. */
export interface AuditEntry {
  /** The kind of the object and a verb, such as `token.create`. */
  readonly action: `${string}.${string}`;
  /** The ID or name of the job, token, node or lock. */
  readonly object?: string | undefined;
  /** Default: `done`. */
  readonly outcome?: 'done' | 'refused';
  readonly detail?: LogFields;
}

/** The user or the node that acted. */
export interface Actor {
  readonly user?: string | undefined;
  /** The ID of the token. */
  readonly tokenId?: string | undefined;
  /** The IP address of a client, or the sender of a message. */
  readonly address?: string | undefined;
}

/** Writes a line with `"audit": true` at every DAS_LOG_LEVEL. The logger adds the time and the name of this node. */
export function writeAudit(log: Pick<Logger, 'info'>, { user, tokenId, address }: Actor, entry: AuditEntry): void {
  const { action, object, outcome = 'done', detail } = entry;
  const message = [`${action}${object === undefined ? '' : ` ${object}`}`, outcome].join(': ');
  log.info({ audit: true, user, tokenId, address, action, object, outcome, detail }, message);
}
