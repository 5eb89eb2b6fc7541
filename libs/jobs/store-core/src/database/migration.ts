/** One change of the schema. All migrations that are due run in one transaction, so a kill leaves the database as it was. */
export interface Migration {
  /** Ends with the time of the migration (ms since 1970). */
  readonly name: string;
  readonly statements: readonly string[];
}
