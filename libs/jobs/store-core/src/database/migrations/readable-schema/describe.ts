const quote = (text: string): string => `'${text.replaceAll("'", "''")}'`;

/** Returns the statements that comment on a table or a view and on its columns. They are one text, which needs only one round trip. */
export function describeRelation(
  relation: `${'table' | 'view'} ${string}`,
  comment: string,
  columns: Readonly<Record<string, string>>,
): string {
  const [, name] = relation.split(' ');
  return [
    `comment on ${relation} is ${quote(comment)}`,
    ...Object.entries(columns).map(([column, text]) => `comment on column ${name}.${column} is ${quote(text)}`),
  ].join(';\n');
}

/** The comments of columns that many tables have. */
export const jobNo = 'The job, as its number in jobs.no.';
export const generation = 'The generation of the job to which the row belongs. See jobs.generation.';
export const partKind = 'The kind of the part: 0 split, 1 map, 2 reduce, 3 gather, 4 main.';
export const compressed = 'True if the column data is compressed with raw DEFLATE.';
