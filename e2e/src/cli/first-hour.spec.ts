// @tier ci
import { gzipSync } from 'node:zlib';
import { createTestFolder } from '@das/testing/folder';
import { runDasLine } from '../support/command-line.js';
import { clusterForTests, shared, writeFiles } from '../support/harness.js';

/** Valid command lines. Each has its expected output, and a text that its progress messages must contain. */
const accepted = [
  ['das run up.sh --line-by-line --input g*.txt', 'ONE\nTWO\nTHREE\n', '3 items: lines of 3 files'],
  ['das run echo.py --input g*.txt', '"one"\n"two"\n"three"\n', '3 items: lines of 3 files'],
  [`das run --input 'g*.txt' echo.js`, '"one"\n"two"\n"three"\n', '3 items: lines of 3 files'],
  [`printf 'a\\nb\\n' | das run --command 'tr a-z A-Z'`, 'A\nB\n', '2 items: lines of standard input'],
  [`das run --command "echo '{}' {}" --range 0:1`, '{} 0\n', 'note: {} in line 1 is not replaced'],
  ['das run echo.py --range 0:1 --node node-1,node-9', '0\n', 'note: skipped: no node has name=node-9'],
  ['das exec --node node-1,node-9 -- echo {}', '{}\n', 'note: skipped: no node has name=node-9'],
  [
    'das run up.sh --line-by-line --json --input g1.txt',
    '{"stdout":"ONE\\n","stderr":"","exitCode":0}\n',
    '"input":"lines of g1.txt"',
  ],
  ['seq 3 | das run echo.py', '1\n2\n3\n', '3 items: JSON lines of standard input'],
  ['das run echo.py --input records', '{"n":1}\n{"n":9007199254740993}\n', '2 items: JSON lines of records'],
  ['das run echo.js --input records.gz', '{"n":1}\n{"n":"9007199254740993"}\n', 'JSON lines of records.gz'],
  ['das run echo.py --input array.json towns.csv', '1\n2\n{"id":"007","name":"a"}\n', 'elements and rows of 2 files'],
  ['das run echo.py --input towns.csv', '{"id":"007","name":"a"}\n', '1 item: rows of towns.csv (id, name)'],
  [
    `das run echo.py --files 'docs/*.{json,csv}'`,
    '{"name":"a.json","bytes":8}\n{"name":"b.csv","bytes":4}\n',
    '2 items',
  ],
  [
    `das run type.py --input g1.txt --param id=12345678901234567890 --param 'version="3.10"'`,
    '["str",12345678901234567891,"3.10"]\n',
    'lines of g1.txt',
  ],
  [`echo '101;5.5' | das run echo.py --header off --colsep ';'`, '["101","5.5"]\n', 'rows of standard input'],
  [`printf 'abc\\n' | das run filter.py --line-by-line`, 'cba\n', '1 item'],
  ['das run argument.py ::: a b', 'a\nb\n', 'runs as a program'],
] as const;

/** Invalid command lines. Each has a text that the hint for the user must contain. */
const refused = [
  ['das run echo.py --input object.json', `jq -c '.rows[]'`],
  ['das run echo.py --input photo.jpg', '--files photo.jpg'],
  ['das run echo.py --input ids.txt', 'ids.txt, line 20001 is not JSON: n/a'],
  ['echo a | das run echo.py --files g1.txt --format lines', '--format requires --input'],
  ['das run echo.py', 'give --input FILE'],
] as const;

/** Tests command lines that new users type in a shell. */
describe('the command line for new users', () => {
  const folder = createTestFolder();
  const running = clusterForTests(shared.twoNodes);
  beforeAll(() =>
    writeFiles(folder, {
      'echo.py': 'def map(item):\n    return item\n',
      'echo.js': 'export const map = (item) => item;\n',
      'type.py': 'def map(item, params):\n    return [type(item).__name__, params["id"] + 1, params["version"]]\n',
      'up.sh': '#!/bin/sh\r\ntr a-z A-Z\r\n',
      'filter.py': '#!/usr/bin/env python3\nimport sys\nfor line in sys.stdin:\n    print(line.strip()[::-1])\n',
      'argument.py': '#!/usr/bin/env python3\nimport sys\nprint(sys.argv[1])\n',
      'g1.txt': 'one\n',
      'g2.txt': 'two',
      'g3.txt': 'three\n',
      records: '{"n":1}\n{"n":9007199254740993}\n',
      'records.gz': gzipSync('{"n":1}\n{"n":9007199254740993}\n'),
      'array.json': '[1, 2]\n',
      'object.json': '{\n  "rows": []\n}\n',
      'photo.jpg': Buffer.of(0xff, 0xd8, 0),
      'ids.txt': `${'123\n'.repeat(20_000)}n/a\n`,
      'towns.csv': 'id,name\n007,a\n',
      'docs/a.json': '{"a": 1}',
      'docs/b.csv': 'a,b\n',
      'docs/.env': 'KEY=1',
    }),
  );

  const type = (line: string) => runDasLine(running, folder, line);

  it.each(accepted)('%s', async (line, out, progress) => {
    expect(await type(line)).toEqual({ code: 0, stdout: out, stderr: expect.stringContaining(progress) as string });
  });

  it.each(refused)('%s is rejected with a hint', async (line, help) => {
    expect(await type(line)).toEqual({ code: 2, stdout: '', stderr: expect.stringContaining(help) as string });
  });

  it('reports each skipped file', async () => {
    expect((await type('das run echo.py --input docs')).stderr).toContain('skipped files: .env (hidden)');
  });

  it('has the same rules as REST, which detects the format of an upload and keeps all digits', async () => {
    const form = new FormData();
    form.set('code', new Blob(['def map(item):\n    return item["n"] + 1\n']), 'job.py');
    form.set('input', new Blob([gzipSync('{"n":9007199254740993}\n')]), 'input');
    const response = await fetch(`${running.node(1).url}/v1/jobs?wait=60s&results=1`, {
      method: 'POST',
      headers: { authorization: `Bearer ${running.cluster.token}`, accept: 'application/x-ndjson' },
      body: form,
    });
    expect(response.status).toBe(200);
    expect(await response.text()).toBe('9007199254740994\n');
  });
});
