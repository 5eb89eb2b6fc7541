import { describeRelation } from './describe.js';

const onlyRow = 'Always 1, because the table has one row.';

export const clusterComments = [
  describeRelation('table leadership_term', 'The current term. The store rejects the writes of earlier leaders.', {
    id: onlyRow,
    term: 'A number that increases with each new leader. It is 0 before the first election.',
    leader: 'The ID of the node that has claimed the term, or null before the first election.',
  }),
  describeRelation(
    'table leadership_renewal',
    'The lease of the leader. It is separate, so that a renewal waits for no write.',
    {
      id: onlyRow,
      renewed_at: 'The last time at which the leader renewed its term (ms since 1970).',
    },
  ),
  describeRelation('table user_locks', 'The locks that scripts and clients acquire.', {
    name: 'The name of the lock.',
    fence: 'The fencing token, which increases with each holder.',
    until: 'The time at which the lease of the last holder ends (ms since 1970).',
    holder: 'The holder as JSON, or null after a release.',
  }),
  describeRelation('table fence_floor', 'Keeps fencing tokens from decreasing when unused locks are deleted.', {
    id: onlyRow,
    fence: 'The highest fencing token of all deleted locks. The first token of a new lock is higher.',
  }),
  describeRelation('table tokens', 'The access tokens of users, and the invitations of nodes.', {
    id: 'The public ID of the token.',
    hash: 'The hash of the secret. The secret itself is not stored.',
    user_name: 'The user for whom the token acts.',
    scopes: 'The permissions of the token, separated by commas.',
    note: 'A note of the person who created the token.',
    uses_left: 'For an invitation: how many more nodes may join with it. Otherwise null.',
    node_role: 'For an invitation: the role of the nodes that join with it. Otherwise null.',
    created_by: 'Who created the token.',
    created_at: 'The time of the creation (ms since 1970).',
    expires_at: 'The time at which the token expires (ms since 1970), or null if it does not expire.',
    used_at: 'Approximately the time of the last use (ms since 1970), or null if it was never used.',
    revoked_at: 'The time of the revocation (ms since 1970), or null if it is not revoked.',
    nats_key: 'The public key of the NATS credentials that belong to the token, or null.',
  }),
  describeRelation('table sessions', 'The sessions of browsers, and the tickets that start them.', {
    hash: 'The hash of the secret of the session or ticket.',
    token_hash: 'The token with which the user signed in. See tokens.hash.',
    ends_at: 'The time at which the session or ticket expires (ms since 1970).',
  }),
  describeRelation(
    'table nodes',
    'The nodes of a secured cluster. A removed node stays, because its key must stay revoked.',
    {
      nats_key: 'The public key with which the node connects to NATS.',
      name: 'The name of the node. It is unique among the nodes that are not removed.',
      role: 'The role of the node, which determines its permissions.',
      invitation: 'The invitation with which the node joined (see tokens.id), or null.',
      joined_at: 'The time at which the node joined with an invitation (ms since 1970), or null.',
      removed_at: 'The time of the removal (ms since 1970), or null if the node is a member.',
      id: 'The ID that the node has reported for itself, or null before its first report.',
      permit:
        'The labels that the node may have and its maximum number of slots, as JSON. Null if it has no such limits.',
      report: 'The last report of the node about its state, as JSON, or null.',
      seen_at: 'The time at which the node last reported or joined (ms since 1970), or null.',
      temporary: 'For a temporary node: the state of its key, valid or revoked. Otherwise null.',
    },
  ),
  describeRelation('table policies', 'The settings of the whole cluster.', {
    name: 'The name of the setting.',
    value: 'The value, as the text that "das config set" takes.',
  }),
  describeRelation(
    'table migration_versions',
    'Tells an older version of DAS Node which version this database needs.',
    {
      name: 'The name of a migration. See das_migrations.name.',
      version: 'The version of DAS Node that has run the migration.',
    },
  ),
  describeRelation('table last_backup', 'The last backup, for "das doctor". It has no row before the first backup.', {
    created_at: 'The time of the backup (ms since 1970).',
  }),
  describeRelation('table database_identity', 'Lets clients notice that the database was restored or replaced.', {
    id: 'A random ID, which each restore renews.',
  }),
];
