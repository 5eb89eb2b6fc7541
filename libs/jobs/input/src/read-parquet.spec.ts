import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { parquetWriteBuffer } from 'hyparquet-writer';
import { readParquet } from './read-parquet.js';

const read = (file: ArrayBuffer) => text(Readable.from(readParquet('t.parquet', file)));

describe('a Parquet file', () => {
  // pyarrow 25 wrote this file with zstd: uint64, double, decimal, date, two timestamps, a list of structs and a map.
  const { buffer } = new Uint8Array(readFileSync(join(__dirname, 'testing/pyarrow.parquet')));

  it('of another program keeps all digits and its time zones', async () =>
    expect(await read(buffer)).toBe(
      '{"id":18446744073709551615,"x":2.0,"price":"-12345678901234567.10","day":"2024-02-29",' +
        '"utc":"1969-12-31T23:59:59.999999999Z","local":"2024-02-29T01:02:00","list":[{"a":"0.3"},{"a":null}],"map":{"k":1}}\n' +
        '{"id":null,"x":null,"price":null,"day":null,"utc":null,"local":null,"list":[],"map":null}\n',
    ));

  it.each([NaN, new Uint8Array([255])])('is refused with the column that contains %p', (value) =>
    expect(read(parquetWriteBuffer({ columnData: [{ name: 'a', data: [value] }] }))).rejects.toThrow(
      'the column a contains',
    ),
  );

  it('is refused if it is incomplete', () =>
    expect(read(buffer.slice(0, -9))).rejects.toThrow('t.parquet cannot be read'));
});
