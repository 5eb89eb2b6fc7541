import { UsageError } from './parse.js';

/** Matches the names of binary formats. Their programs could not open a file with lines of text. */
const unsupported =
  /\.(?:parquet\.gz|(?:xls[xmb]?|ods|pq|arrow|feather|avro|orc|h5|hdf5|np[yz]|pkl|pickle|rds|rdata|mat|db|sqlite3?|duckdb|zip|7z|tar|tgz|zst|bz2|xz|lz4)(?:\.gz)?)$/i;

/** Returns what the name of an output file requests. Without `table`, the file gets the lines of the result. @throws UsageError. */
export function parseOutputName(output = '') {
  const [extension] = unsupported.exec(output) ?? [];
  if (extension !== undefined)
    throw new UsageError(`das cannot write ${extension} files`, {
      field: '--output',
      expected: 'a table (.csv, .tsv, .parquet) or lines (.jsonl, .txt); add .gz to compress text',
    });
  const name = output.toLowerCase().replace(/\.gz$/, '');
  const table = (['csv', 'tsv', 'parquet'] as const).find((format) => name.endsWith(`.${format}`));
  return { table, isGzip: /\.gz$/i.test(output) };
}
