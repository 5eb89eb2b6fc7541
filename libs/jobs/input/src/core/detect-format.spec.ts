import { applyChoice, chooseFormat } from './choose-format.js';

function detect(head: string, { name = 'x', isWhole = true } = {}) {
  const file = { name, head, isWhole };
  const outcome = applyChoice(chooseFormat([file]), file);
  return 'format' in outcome ? outcome.format : outcome;
}

describe('the format of an input', () => {
  it.each([
    ['JSON objects', '{"a":1}\n{"a":2}\n', 'ndjson'],
    ['one object on one line', '{"a":1}', 'ndjson'],
    ['objects and arrays, with blank lines and CRLF', '\r\n{"a":1}\r\n\r\n[2]\r\n', 'ndjson'],
    ['objects of which one is damaged, so that its line is reported', '{"a":1}\n{"a" 2}\n', 'ndjson'],
    ['arrays', '[1]\n[2]\n', 'ndjson'],
    ['numbers', '1\n-2.5\n12345678901234567890\n', 'ndjson'],
    ['quoted strings', '"a"\n"b c"\n', 'ndjson'],
    ['one array on one line', '[1,2,3]', 'json'],
    ['one array on several lines', '[\n  1,\n  2\n]\n', 'json'],
    ['words', 'alpha\nbeta\n', 'lines'],
    ['words of which one is quoted', 'alpha\n"beta"\n', 'lines'],
    ['several numbers on a line', '1\n1 2 3\n', 'lines'],
    ['codes with leading zeros', '10115\n01067\n', 'lines'],
    ['versions', '1.9\n1.10\n', 'lines'],
    ['a log', '[12:00] started\n[12:01] stopped\n', 'lines'],
    ['rows', 'id,name,lat\n1,"a, b",2\n', 'csv'],
    ['rows with a quote in a field, and unused columns', 'id;name;lat;;\n1;27" screen;2;;\n', 'csv'],
    ['rows with tabs', 'id\tname\tlat\n1\ta\t2\n', 'csv'],
    ['rows with two fields, which can be sentences', 'a,b\n1,2\n', 'lines'],
    ['rows without names', '1,2,x\n3,4,y\n', 'lines'],
    ['rows with the same name twice', 'a,b,a\n1,2,3\n', 'lines'],
    ['rows of different lengths', 'a,b,c\n1,2\n', 'lines'],
    ['only one row', 'a,b,c\n', 'lines'],
    ['nothing', '', 'ndjson'],
  ])('with %s is detected', (_, text, format) => expect(detect(text)).toBe(format));

  it.each([
    ['t.csv', 'a\n1\n', 'csv'],
    ['t.TSV.gz', 'a\n1\n', 'csv'],
    ['t.csv.zst', 'a\n1\n', 'csv'],
    ['t.jsonl', 'damaged\n', 'ndjson'],
  ])('is known from the name %s', (name, text, format) => expect(detect(text, { name })).toBe(format));

  it('is refused for one JSON object on several lines', () =>
    expect(detect('{\n  "rows": [1]\n}\n')).toMatchObject({ hint: expect.stringContaining('.rows[]') as string }));

  it.each([
    ['{"a":1}\n{"a":', 'ndjson'],
    ['{"a":"a long tex', 'ndjson'],
    ['[{"a":1},{"a":2},{"a', 'json'],
    ['[\n  {\n    "a": 1', 'json'],
    ['[1, 2,\n 3, 4,\n 5', 'json'],
    ['[1,2]\n[3,4]\n[5', 'ndjson'],
    ['[12:00] started\n[12:01] sto', 'lines'],
    ['alpha beta gam', 'lines'],
    ['1\n2\n3', 'ndjson'],
    ['a,b,c\n1,2,3\n4,5', 'csv'],
  ])('is detected from the beginning of a longer file: %j', (text, format) =>
    expect(detect(text, { isWhole: false })).toBe(format),
  );
});
