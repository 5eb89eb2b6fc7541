import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { text, buffer as toBuffer } from 'node:stream/consumers';
import { parquetWriteBuffer } from 'hyparquet-writer';
import { readColumnTypes, readParquet } from './read-parquet.js';
import { writeTable } from './write-table.js';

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

  const rewrite = async (file: ArrayBuffer): Promise<ArrayBuffer> => {
    const pairs = (await read(file)).match(/.+/g)?.map((item) => ({ item, result: '{}' }));
    const form = { columnTypes: await readColumnTypes(file) };
    return new Uint8Array(await toBuffer(writeTable('parquet', () => Readable.from([pairs]), { form }))).buffer;
  };

  it('keeps the types and the values of its columns in a table of results', async () => {
    const written = await rewrite(buffer);
    expect(await read(written)).toBe(await read(buffer));
    expect(await readColumnTypes(written)).toEqual(await readColumnTypes(buffer));
    expect(Object.fromEntries(await readColumnTypes(written))).toMatchObject({
      id: 'uint64',
      day: 'date',
      utc: 'timestamp(NANOS,UTC)',
    });
  });

  it('gives text for a number that JSON lacks, and gets the number back', async () => {
    const file = parquetWriteBuffer({ columnData: [{ name: 'a', data: [NaN, -Infinity, 0.5], type: 'FLOAT' }] });
    const written = await rewrite(file);
    expect(await read(written)).toBe('{"a":"NaN"}\n{"a":"-Infinity"}\n{"a":0.5}\n');
    expect(await readColumnTypes(written)).toEqual([['a', 'float']]);
  });

  it('of results keeps a cell that does not fit the given type', async () => {
    const pairs = ['{"a":1}', '{"a":300}'].map((item) => ({ item, result: '{}' }));
    const bytes = writeTable('parquet', () => Readable.from([pairs]), { form: { columnTypes: [['a', 'int8']] } });
    expect(await read(new Uint8Array(await toBuffer(bytes)).buffer)).toBe('{"a":1}\n{"a":300}\n');
  });

  it('is refused with the column that contains binary data', () =>
    expect(read(parquetWriteBuffer({ columnData: [{ name: 'a', data: [new Uint8Array([255])] }] }))).rejects.toThrow(
      'the column a contains',
    ));

  it('is refused if it is incomplete', () =>
    expect(read(buffer.slice(0, -9))).rejects.toThrow('t.parquet cannot be read'));
});
