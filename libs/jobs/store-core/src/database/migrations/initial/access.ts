/** The users and nodes that may use the cluster. */
export const accessTables = [
  // `scopes` is separated by commas. Only invitations have `uses_left` and `node_role`.
  `create table tokens (
    id text primary key,
    hash bytea not null unique,
    user_name text not null,
    scopes text not null,
    note text not null default '',
    uses_left integer,
    node_role text,
    created_by text not null,
    created_at bigint not null,
    expires_at bigint,
    used_at bigint,
    revoked_at bigint,
    nats_key text
  )`,
  `create table sessions (
    hash bytea primary key,
    token_hash bytea not null,
    ends_at bigint not null
  )`,

  `create table nodes (
    nats_key text primary key,
    name text not null,
    role text not null,
    invitation text,
    joined_at bigint,
    removed_at bigint,
    id text,
    permit json,
    report json,
    seen_at bigint,
    temporary text
  )`,
  `create unique index nodes_name on nodes (name) where removed_at is null`,
];
