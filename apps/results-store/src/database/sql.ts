import { createHash } from 'node:crypto';
import { now } from '@das/store-core/database';
import type { QueryConfig } from 'pg';
import sql, { Sql, empty, raw } from 'sql-template-tag';
import { type ObjectLiteral, Raw, type SelectQueryBuilder } from 'typeorm';

/* In a template with the tag `sql`, each value becomes a parameter of the statement, and each nested template becomes part of its text. */
export { type Sql, empty, raw, sql };

/**
 * Writes a constant into the text of a statement, where the planner can use it. Never pass a value of a request, because each distinct
 * text stays prepared.
 */
export const inline = (constant: number): Sql => raw(String(constant));

/** Current time of the database in milliseconds. All store instances share this clock. */
export const nowMs = raw(now);

/** Matches times (ms) that are more than `ms` ago. Postgres can use an index, because the subquery reads the clock only once. */
export const isOlderThan = (ms: number) => Raw((column) => `${column} < (select ${nowMs.text} - ${Math.round(ms)})`);

/** Sends rows as one JSON parameter, and returns them as the table `x`. So the text of a statement is the same for any number of rows. */
export const toTable = (rows: readonly object[], columns: string): Sql =>
  sql`json_to_recordset(${JSON.stringify(rows)}::json) as x(${raw(columns)})`;

/**
 * Converts a query builder to a subquery, for statements that TypeORM cannot express, such as lateral joins.
 * Keep values of a request out of `limit` and `offset` of the builder, because TypeORM writes them into the text.
 */
export function toSubquery(builder: SelectQueryBuilder<ObjectLiteral>): Sql {
  const [text, values] = builder.getQueryAndParameters() as [string, unknown[]];
  const used = Array.from(text.matchAll(/\$(\d+)/g), ([, position]) => values[Number(position) - 1]);
  return new Sql(`(${text})`.split(/\$\d+/), used);
}

const names = new Map<string, string>();

/** Names a statement after its text. Postgres then parses and plans it only once per connection. */
export function toPrepared({ text, values }: Sql): QueryConfig {
  const name = names.get(text) ?? createHash('sha256').update(text).digest('base64url');
  names.set(text, name);
  return { name, text, values };
}
