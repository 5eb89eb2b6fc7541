import { chmodSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { StubCluster, view } from './testing/stub-cluster.js';

const typedRules = { perItem: true, values: { count: 1, fields: 'possible' } };

describe('das run with a command', () => {
  const stub = StubCluster.forTests();

  /** Runs a command with `das run`. Returns the submitted specification, and the file name and the text of the submitted code. */
  async function submitCommand(...words: string[]): Promise<[unknown, string | undefined, string | undefined]> {
    const { code, err } = await stub.das(['run', ...words, '--range', '0:3']);
    expect({ code, err }).toEqual({ code: 0, err: expect.any(String) });
    const sent = /application\/json\r\n\r\n(.*)\r\n[^]*name="code"; filename="([^"]*)"[^]*?\r\n\r\n([^]*?)\r\n--/;
    const [, spec, name, text] = sent.exec(stub.uploads[0] ?? '') ?? [];
    return [JSON.parse(spec ?? 'null'), name, text];
  }
  const spec = (command: object) => expect.objectContaining({ code: { language: 'command' }, command }) as unknown;

  it('submits a shell command', async () => {
    expect(await submitCommand('--command', './tool.sh --fast')).toEqual([
      spec({ run: 'shell' }),
      'command',
      './tool.sh --fast',
    ]);
  });

  it('submits a program with unchanged arguments', async () => {
    expect(
      await submitCommand(
        '--per-item',
        '--set',
        'output-format=json',
        '--range',
        '0:3',
        '--command',
        '--',
        'jq',
        '-c',
        '{}',
      ),
    ).toEqual([
      spec({ run: 'words', words: ['jq', '-c', '{}', '--range', '0:3'], perItem: true, results: 'json' }),
      'jq',
      'jq -c {} --range 0:3',
    ]);
  });

  it('submits piped input as lines, and no input if the pipe is empty', async () => {
    stub.piped = '{"a": 1}\nb\n';
    expect((await stub.das(['run', '--command', 'cat'])).code).toBe(0);
    expect(stub.uploads[0]).toMatch(/"input":\{"format":"auto"\}[^]*\{"a": 1\}\nb\n/);
    stub.piped = '';
    expect((await stub.das(['run', '--command', 'cat'])).code).toBe(0);
    expect(stub.uploads[1]).not.toContain('"input"');
  });

  it('runs a script as a program if it begins with #! and defines no functions', async () => {
    writeFileSync(join(stub.cwd, 'filter.py'), '#!/usr/bin/env python3\nimport sys\n');
    const accept = stub.routes['POST /v1/jobs']!;
    stub.routes['POST /v1/jobs'] = (request, response) => {
      stub.routes['POST /v1/jobs'] = accept;
      const problem = { type: 't', title: 't', status: 400, detail: 'neither', code: 'SCRIPT_NO_FUNCTION' };
      request.resume().once('end', () => response.writeHead(400).end(JSON.stringify(problem)));
    };
    expect(await submitCommand('filter.py')).toEqual([
      spec({ run: 'file', words: ['{}'], ...typedRules }),
      'filter.py',
      expect.any(String),
    ]);
  });

  it('prints the bytes of all items whatever their exit code, or JSON with --json', async () => {
    const job = JSON.stringify(view('succeeded', { outputFormat: 'text' }));
    const error = { code: 'COMMAND_FAILED', message: 'no' };
    const large = { stdout: { $bytes: 1, sha256: 'a'.repeat(64) }, stderr: 'e', exitCode: 2 };
    const lines = [
      { item: 0, value: 'A "b"' },
      { item: 1, error: { ...error, output: large } },
      { item: 2, error },
    ];
    const toText = (values: object[]) => values.map((value) => `${JSON.stringify(value)}\n`).join('');
    stub.routes['GET /v1/jobs/j-1'] = (_, response) => response.end(job);
    stub.routes['POST /v1/jobs'] = (request, response) => void request.resume().once('end', () => response.end(job));
    stub.routes['GET /v1/jobs/j-1/results?*'] = (_, response) =>
      response.end(toText([...lines, { cursor: '3.3.0' }, { end: {} }]));
    stub.routes[`GET /v1/objects/${large.stdout.sha256}`] = (_, response) => response.end('L');
    expect(await stub.das(['results', 'j-1'])).toEqual({ code: 0, out: 'A "b"\nL', err: 'e' });
    expect((await stub.das(['run', '--command', 'x', '--range', '0:1'])).out).toBe('A "b"\nL');
    expect((await stub.das(['results', 'j-1', '--json'])).out).toBe(
      toText([
        { stdout: 'A "b"\n', stderr: '', exitCode: 0 },
        { ...large, error },
        { stdout: '', stderr: '', error },
      ]),
    );
  });

  it.each([
    ['count.sh', 'wc -l\n', 0o644],
    ['count', '#!/usr/bin/perl\n', 0o644],
    ['count', 'wc -l\n', 0o755],
  ])(
    'submits %s as a program with its arguments if its extension, first line or mode requires it',
    async (name, text, mode) => {
      writeFileSync(join(stub.cwd, name), text);
      chmodSync(join(stub.cwd, name), mode);
      expect(await submitCommand(name, 'a b')).toEqual([
        spec({ run: 'file', words: ['a b', '{}'], ...typedRules }),
        name,
        text,
      ]);
    },
  );

  it.each([
    [['--command', 'wc', 'count.sh'], 'unexpected argument'],
    [['--command', '--'], 'no command specified'],
    [[], 'no script or command specified'],
    [['job.py', 'more'], 'takes no arguments'],
    [['job.py', '--per-item'], 'can only be used with commands'],
    [['--command', 'wc', '--set', 'output-format=xml'], 'text or json'],
    [['binary'], 'is not text'],
    [['fit.jl'], 'the interpreter of fit.jl is unknown'],
  ])('rejects %j', async (words, reason) => {
    writeFileSync(join(stub.cwd, 'fit.jl'), 'println(1)\n', { mode: 0o755 });
    writeFileSync(join(stub.cwd, 'binary'), Buffer.from([0x7f, 0x45, 0]));
    const { code, err } = await stub.das(['run', ...words]);
    expect({ code, err }).toEqual({ code: 2, err: expect.stringContaining(reason) });
    expect(stub.uploads).toEqual([]);
  });
});
