/*
 * SQL expressions that decode columns for the views. They are not functions of the database, because a backup contains only tables and
 * views.
 */

export const toTimestamp = (ms: string): string => `to_timestamp(${ms} / 1000.0)`;

/** Returns the name of a code. An unknown code is shown as its number. */
export const toName = (code: string, names: readonly string[]): string =>
  `case ${code} ${names.map((name, index) => `when ${index} then '${name}'`).join(' ')} else ${code}::text end`;

/** Decodes a duration whose negative values are seconds. */
export const toMilliseconds = (column: string): string =>
  `case when ${column} < 0 then -1000 * ${column} else ${column} end`;

/**
 * Replaces the characters that Postgres cannot decode in JSON with a question mark. These are NUL, and a surrogate without its pair, which
 * is the only surrogate that `JSON.stringify` escapes. Escaped backslashes get another form first, so that none begins a false match.
 */
export const toDecodable = (text: string): string =>
  String.raw`regexp_replace(replace(${text}, '\\', '\u005c'), '\\u(0000|d[89a-f][0-9a-f]{2})', '?', 'g')`;

const jsonString = String.raw`"(?:[^"\\\u0001-\u001f]|\\["/bfnrt]|\\u00[0-7][0-9a-f])*"`;

/** Returns the first text field with this name in JSON, or null. It parses only that field, so that damaged JSON does not fail a view. */
export const findTextField = (text: string, field: string): string =>
  `substring(${toDecodable(text)} from '"${field}":(${jsonString})')::json #>> '{}'`;
