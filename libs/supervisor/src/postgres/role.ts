/** Name of the superuser, which is created together with the data folder. */
export const superuser = 'das';

/** Database user with which the nodes log in. It owns the database and is not a superuser. */
export const nodeRole = 'das_node';

/**
 * Returns the statements that create the user of the nodes, for the single-user mode of Postgres. Each statement is on one line, and can be
 * executed more than once.
 */
export function createNodeRoleStatements(password: string, superuserPassword: string): string {
  const statements = [
    `do $$ begin if not exists (select from pg_roles where rolname = '${nodeRole}') then create role ${nodeRole}; end if; end $$`,
    `alter role ${nodeRole} login nosuperuser nocreatedb nocreaterole noreplication password '${password}'`,
    // `das cluster rotate-keys all` changes only the file of this password.
    `alter role ${superuser} password '${superuserPassword}'`,
    `alter database postgres owner to ${nodeRole}`,
    `grant all on schema public to ${nodeRole}`,
    // The results-store reads the state of the standbys.
    `grant pg_read_all_stats to ${nodeRole}`,
  ];
  return statements.map((statement) => `${statement}\n`).join('');
}
