import { Fault, type TokenScope, hasScope, jobDefaults } from '@das/contracts';
import type { AuditEntry } from '@das/platform';

/** The facts about a valid token. */
export interface Identity {
  readonly user: string;
  readonly tokenId: string;
  readonly scopes: readonly TokenScope[];
  /** ms since 1970. */
  readonly expiresAt?: number | undefined;
}

/** The authenticated client of a request. */
export interface Caller extends Identity {
  /** The hash of the token, which proves it to the store. Only a request with the header `Authorization` has it. */
  readonly tokenHash?: string | undefined;
  /** Writes an audit line about an action of this caller. */
  audit(entry: AuditEntry): void;
}

const callers = new WeakMap<object, Caller>();

/** Records the caller of a request. Only the guard does this. */
export const setCaller = (carrier: object, caller: Caller): void => void callers.set(carrier, caller);

/**
 * Returns the caller of an HTTP request, of the context of a message, or of the metadata of a gRPC call.
 * @throws RangeError if the operation has the scope `open`.
 */
export function getCaller(carrier: object): Caller {
  const caller = callers.get(carrier);
  if (caller === undefined) throw new RangeError('the guard has not authenticated this request');
  return caller;
}

/** @throws Fault SCOPE_MISSING unless the caller has the scope. `what` is the subject of the message. */
export function requireScope({ user, tokenId, scopes }: Identity, needed: TokenScope, what = 'this'): void {
  if (hasScope(scopes, needed)) return;
  const wanted = [...scopes.filter((scope) => scope !== 'join'), needed].join();
  throw new Fault(
    'SCOPE_MISSING',
    `${what} needs the scope ${needed}; the token ${tokenId} of "${user}" has ${scopes.join(', ')}`,
    {
      hint: `ask an admin to run das token create ${user} --scope ${wanted}`,
    },
  );
}

/** A higher priority takes slots from the jobs of other users. @throws Fault SCOPE_MISSING. */
export function permitPriority(caller: Identity, priority: number | null | undefined): void {
  if ((priority ?? 0) > jobDefaults.priority)
    requireScope(caller, 'operate', `a priority above ${jobDefaults.priority}`);
}

/** Returns the token hash that the store requires to change tokens. @throws Fault UNAUTHORIZED for a session. */
export function requireTokenHash({ tokenHash }: Caller): string {
  if (tokenHash !== undefined) return tokenHash;
  throw new Fault('UNAUTHORIZED', 'a session is not enough for this request', {
    field: 'Authorization',
    expected: 'Bearer <token>',
  });
}

/** Returns the user whose jobs the caller may see, or undefined if the caller may see all jobs. */
export const getVisibleOwner = ({ user, scopes }: Identity): string | undefined =>
  hasScope(scopes, 'operate') ? undefined : user;

/** Returns the owner by which a list is filtered; undefined for `*`. @throws Fault SCOPE_MISSING for the jobs of others. */
export function chooseOwner(caller: Identity, owner = caller.user): string | undefined {
  if (owner !== caller.user) requireScope(caller, 'operate', 'a list with the jobs of other users');
  return owner === '*' ? undefined : owner;
}
