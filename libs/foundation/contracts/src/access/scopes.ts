/* This file imports no schemas, so that the web page can use it. */

/** The scopes of tokens, each with the other scopes that it includes. */
const includedScopes = {
  read: [],
  submit: ['read'],
  network: [],
  folders: [],
  operate: ['read', 'submit', 'network'],
  admin: ['read', 'submit', 'network', 'folders', 'operate', 'metrics'],
  metrics: [],
  join: [],
} as const;

/** A permission of a token. docs/guides/cluster/access.md describes each one. */
export type TokenScope = keyof typeof includedScopes;
export const tokenScopes = Object.keys(includedScopes) as [TokenScope, ...TokenScope[]];

/** The permission that an operation needs. `open` needs no credentials. */
export type Scope = TokenScope | 'open';

/** Returns whether a token with the scopes `given` has the scope `needed`. */
export const hasScope = (given: readonly TokenScope[], needed: TokenScope): boolean =>
  given.some((scope) => scope === needed || (includedScopes[scope] as readonly TokenScope[]).includes(needed));
