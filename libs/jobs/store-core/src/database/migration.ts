/** Runs one statement in the transaction of the migrations, and returns its rows. */
export type RunStatement = (text: string, values?: unknown[]) => Promise<unknown[]>;

/** One change of the schema. All migrations that are due run in one transaction, so a kill leaves the database as it was. */
export interface Migration {
  /** Ends with the time of the migration (ms since 1970). */
  readonly name: string;
  readonly statements: readonly string[];
  /** Runs after the statements, for changes that SQL cannot express. */
  readonly convertRows?: (run: RunStatement) => Promise<void>;
  /** Nodes of earlier releases cannot work after this migration, so it does not run while one is connected. */
  readonly needsStop?: boolean;
}
