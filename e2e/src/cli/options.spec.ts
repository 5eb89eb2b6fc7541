// @tier release
// @needs system-python
import { execFileSync, spawnSync } from 'node:child_process';
import { chmodSync, existsSync, utimesSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import {
  type JobView,
  type OptionField,
  type OptionUnit,
  type Submission,
  api,
  formatFlag,
  getOption,
  optionFields,
} from '@das/contracts';
import { createTestFolder } from '@das/testing/folder';
import { buildProgram } from '../../../apps/cli/src/program.js';
import type { ProcessIo } from '../../../apps/cli/src/process-io.js';
import { createDraft, toSpec } from '../../../apps/dashboard/src/submit/draft.js';
import { readJobId, runDas, withoutWaitNotes } from '../support/command-line.js';
import { clusterForTests, writeFiles } from '../support/harness.js';

/*
 * Passes every option of `das run` to scripts and commands: it arrives, or it is refused. The options come from the definition of the command.
 * An option of the schema needs no change here. A flag that the command line handles itself fails until it has a case in this file.
 */

const folder = createTestFolder();
const venv = join(folder, 'venv');
beforeAll(() => {
  chmodSync(folder, 0o755);
  execFileSync('/usr/bin/python3', ['-m', 'venv', '--without-pip', venv]);
});
const running = clusterForTests({
  nodes: 1,
  // Only a sandbox job accepts every option.
  sandbox: true,
  env: { DAS_LABELS: 'zone=a', DAS_GPUS: '0', DAS_SCRIPT_READ_PATHS: venv },
});

const scriptText = 'def map(item):\n    open("made.txt", "w").write("new")\n    return item\n';
const reduceText = `${scriptText.replace('return item', 'yield item, 1')}def reduce(key, values): return 1\ndef gather(results): return 1\n`;
const shellText = 'echo new > made.txt; cat';
const kinds = {
  script: ['job.py'],
  bundle: ['folder'],
  program: ['program.sh', '--line-by-line'],
  command: ['--command', shellText],
};
type Kind = keyof typeof kinds;
const scripts = ['script', 'bundle'] as const;
const commands = ['program', 'command'] as const;

beforeAll(() =>
  writeFiles(folder, {
    'job.py': scriptText,
    'folder/main.py': reduceText,
    'folder/other.py': reduceText,
    'program.sh': shellText,
    'items.txt': '1\n',
    'rows.txt': 'a|b\nx|y\n',
    'accent.txt': 'é\n',
    'numbers.csv': '1,2\n3,4\n',
    'ref.txt': 'included\n',
    'job.env': 'KEY=value\n',
    'params.json': '{"k": 7}',
  }),
);

async function das(...words: readonly string[]) {
  const { code, stdout, stderr } = await runDas(running, folder, ...words);
  return { code, out: stdout, err: withoutWaitNotes(stderr) };
}

const findJob = ({ err }: { err: string }): string => readJobId({ stderr: err });

const retry = (job: string, upload: object): Promise<JobView> =>
  running.node(1).call(api.retryJob, { job }, { upload });

/** The stored submission and the items of a job. */
type Stored = Submission & { readonly items: string };

/** Cancels a job, so that it can be retried. Returns what it has stored, without the local paths and its own ID. */
async function end(id: string): Promise<Stored> {
  const node = running.node(1);
  const [{ origin: _, envFrom: __, unattended: ___, ...submission }, items] = await Promise.all([
    node.call(api.getSubmission, { job: id }),
    node.text(api.getItems, { job: id }),
    node.cancel(id),
  ]);
  return { ...submission, items };
}

interface Case {
  readonly words: readonly string[];
  readonly check: (stored: Stored) => void;
  /** The kinds of jobs that refuse the option. All other kinds must accept it. */
  readonly refusedBy?: readonly Kind[] | undefined;
  /** The option describes the items or the code. A retry refuses it, unless it gets new code. */
  readonly isFixed?: boolean;
  /** The kind of job whose retry accepts the option although it is fixed. */
  readonly addedTo?: Kind;
}

const samples: Record<OptionUnit, readonly [text: string, value: unknown]> = {
  switch: ['out', true],
  toggle: ['off', false],
  text: [venv, venv],
  count: ['37', 37],
  duration: ['9m', 540_000],
  size: ['48M', 48 * 2 ** 20],
  share: ['7%', '7%'],
  variables: ['KEY=value', { KEY: null }],
  rate: ['90/m', '90/m'],
  quotas: ['db,rate=90/s,concurrency=9', [{ key: 'db', rate: '90/s', concurrency: 9 }]],
  time: ['2020-01-31T09:00+01:00', '2020-01-31T09:00:00+01:00'],
  jobs: ['50%', '50%'],
  halt: ['now,fail=3', 'now,fail=3'],
  paths: [venv, [venv]],
  labels: ['zone=a,b', { zone: ['a', 'b'] }],
};

const pythonVersion = /3\.\d+/.exec(String(spawnSync('/usr/bin/python3', ['-V']).stdout))?.[0] ?? '';

/** Values for the options whose sample exceeds what the node has or permits. */
const smallSamples: Record<string, (typeof samples)[OptionUnit]> = {
  '--limit item-output': ['3M', 3 * 2 ** 20],
  '--set python': [pythonVersion, pythonVersion],
  '--cpus': ['2', 2],
  '--gpus': ['1', 1],
};

function toCase({ flag, path, unit, choices, placeholder, needs }: OptionField): Case {
  const choice = choices?.at(-1);
  const sample = smallSamples[flag] ?? samples[unit];
  const [text, value] = choice === undefined ? sample : [choice, choice];
  const given = (unit === 'switch' && placeholder === undefined ? flag : formatFlag(flag, text)).split(' ');
  const mapsOnly = ['script', ...commands];
  const refusals = {
    script: commands,
    python: commands,
    mapFunction: commands,
    command: scripts,
    lines: scripts,
    reduce: mapsOnly,
    steps: mapsOnly,
  };
  const needed =
    needs === 'storedFiles' ? ['--output-dir', 'out'] : path.startsWith('perTenant') ? ['--set', 'tenant=a'] : [];
  return {
    words: [...given, ...needed],
    check: (stored) => expect(getOption(stored, path)).toEqual(value),
    refusedBy: (refusals as Record<string, readonly Kind[]>)[needs ?? ''],
  };
}

const has = (expected: object) => (stored: Stored) => expect(stored).toMatchObject(expected);
const hasItems = (items: unknown, ...words: string[]): Case => ({ words, check: has({ items }), isFixed: true });

const cases: Record<string, Case> = {
  ...Object.fromEntries(
    optionFields.filter(({ flag }) => flag !== '--resume').map((field) => [field.flag, toCase(field)]),
  ),
  '--node': { words: ['--node', 'node-1'], check: has({ placement: { name: ['node-1'] } }) },
  '--param': { words: ['--param', 'k=7'], check: has({ params: { k: 7 } }) },
  '--env @FILE': { words: ['--env', '@job.env'], check: has({ env: { KEY: null } }) },
  '--param @FILE': { words: ['--param', 'k=1', '--param', '@params.json'], check: has({ params: { k: 7 } }) },
  '--input': hasItems('"a|b"\n"x|y"\n', '--input', 'rows.txt'),
  '--files': hasItems(expect.stringContaining('"name":"ref.txt"'), '--files', 'ref.txt'),
  '--range': hasItems('4\n5\n', '--range', '4:6'),
  '--grid': hasItems('{"a":"x","b":0}\n{"a":"x","b":1}\n', '--grid', 'a=x', '--grid', 'b=0:2'),
  '--format': hasItems('"1"\n', '--input', 'items.txt', '--format', 'lines'),
  '--colsep': hasItems('{"a":"x","b":"y"}\n', '--input', 'rows.txt', '--colsep', '|'),
  '--header on': hasItems('{"1":"3","2":"4"}\n', '--input', 'numbers.csv', '--header', 'on'),
  '--header off': hasItems('["1","2"]\n["3","4"]\n', '--input', 'numbers.csv', '--header', 'off'),
  '--set skip-rows': hasItems('["3","4"]\n', '--input', 'numbers.csv', '--set', 'skip-rows=1', '--header', 'off'),
  '--encoding': hasItems('"Ã©"\n', '--input', 'accent.txt', '--encoding', 'windows-1252'),
  '--include': {
    words: ['--include', 'ref.txt'],
    check: has({ code: { bundle: expect.any(String) } }),
    refusedBy: ['bundle'],
    isFixed: true,
    addedTo: 'command',
  },
  '--entry': {
    words: ['--entry', 'other.py'],
    check: has({ code: { entry: 'other.py' } }),
    refusedBy: ['script', ...commands],
    isFixed: true,
  },
};
/** These flags have their own tests, below or in other files. `--command` is a kind of job. */
const others = [
  '--sandbox',
  '--no-sandbox',
  '--resume',
  '--yes',
  '--command',
  '--set language',
  '--dry-run',
  '--line-by-line',
  '--sample',
  '--detach',
  '--output',
  '--overwrite',
  '--with-items',
  '--raw-cells',
  '--set sheet',
  '--follow',
  '--unordered',
  '--quiet',
  // These need a host, so the tests in ssh/ have them.
  '--sshlogin',
  '--sshloginfile',
  '--host-programs',
];

it('has a case for every option of das run', () => {
  const run = buildProgram({} as ProcessIo, '0').commands.find((command) => command.name() === 'run');
  const flags = [...Object.keys(cases), ...others].map((flag) => flag.split(' ')[0]);
  expect(new Set(run?.options.flatMap(({ long }) => long ?? []))).toEqual(new Set(flags));
});

describe.each(Object.entries(kinds) as [Kind, string[]][])('a %s', (kind, code) => {
  const run = (...words: readonly string[]) => {
    const hasInput = words.some((word) => ['--input', '--files', '--range', '--grid'].includes(word));
    return das('run', ...code, ...words, ...(hasInput ? [] : ['--input', 'items.txt']));
  };

  describe('on a drained node, where no job starts,', () => {
    let plain: string;
    beforeAll(async () => {
      await das('node', 'drain', 'node-1');
      await end((plain = (await run('--detach')).out.trim()));
    });
    afterAll(() => das('node', 'resume', 'node-1'));

    // An option without a condition takes the same path for all kinds, so one kind of script and one of command get it.
    const ownCases = Object.entries(cases).filter(
      ([, one]) => kind === 'script' || kind === 'command' || one.refusedBy !== undefined,
    );
    it.each(ownCases)('gets or refuses %s, also as a retry and as a clone', async (flag, one) => {
      const refusal = { code: 2, err: expect.stringContaining(flag) };
      const isRefused = one.refusedBy?.includes(kind) === true;
      const changed = await das('retry', plain, '--detach', ...one.words);
      const isFixed = one.isFixed === true && one.addedTo !== kind;
      if (isRefused || isFixed) expect(changed).toMatchObject(isFixed ? { code: 2 } : refusal);
      else one.check(await end(getId(changed)));

      const submitted = await run('--detach', ...one.words);
      if (isRefused) return expect(submitted).toMatchObject(refusal);
      const id = getId(submitted);
      const stored = await end(id);
      one.check(stored);
      // A delay does not begin again, and only a start time that has not passed is kept.
      const retried = { ...stored, delayMs: undefined, startAt: stored.delayMs && (expect.any(String) as string) };
      expect(await end(getId(await das('retry', id, '--detach')))).toEqual(retried);
      const { items: _, ...submission } = stored;
      const draft = createDraft({ ...submission, envFrom: id as JobView['id'] }, optionFields, {
        id,
        name: kind,
        failed: 0,
      });
      const clone = await running.node(1).submit({ ...toSpec(draft, optionFields), input: { job: id, retry: 'all' } });
      expect(await end(clone.id)).toEqual(stored);
    });

    it('gets or refuses --set language', async () => {
      const { code: exitCode, err } = await run('--detach', '--set', 'language=javascript');
      // The code is no JavaScript, so the cluster refuses it if the option arrives.
      const reason = {
        script: /line 1/,
        bundle: /\.js/,
        program: /--line-by-line can only/,
        command: /--set language cannot/,
      }[kind];
      expect({ exitCode, err }).toEqual({ exitCode: 2, err: expect.stringMatching(reason) });
    });
  });

  it('keeps results with --resume, unless it reduces them', async () => {
    await run();
    const expected = kind === 'bundle' ? /--resume: reduce merges/ : /resumed 1 of 1 item from/;
    expect((await run('--resume')).err).toMatch(expected);
  });

  it('writes to --output and --output-dir, also as a retry, and replaces files only with --overwrite', async () => {
    const output = join(folder, `${kind}.out`);
    const made = join(folder, kind, 'made.txt');
    const { err } = await run('--output', output, '--output-dir', kind);
    expect(await readFile(output, 'utf8')).toBe('1\n');
    expect(await readFile(made, 'utf8')).toEqual(expect.stringMatching(/^new/));
    await writeFiles(folder, { [`${kind}.out`]: 'old', [`${kind}/made.txt`]: 'old' });
    const retried = await das('retry', findJob({ err }), '--all', '--overwrite');
    expect(retried).toMatchObject({ code: 0, out: '' });
    expect(await readFile(output, 'utf8')).toBe('1\n');
    expect(await readFile(made, 'utf8')).toEqual(expect.stringMatching(/^new/));
  });
});

describe('results with their items', () => {
  const grid = ['--grid', 'a=x,y', '--grid', 'b=0:2'];
  const read = (name: string) => readFile(join(folder, name), 'utf8');
  beforeAll(() =>
    writeFiles(folder, { 'sweep.py': 'def map(p, params):\n    return {**p, "c": 4 // (p["b"] + params["k"])}\n' }),
  );

  it('are printed while the job runs, and written as a table', async () => {
    const { code, out } = await das(
      'run',
      'sweep.py',
      ...grid,
      '--param',
      'k=1',
      '--follow',
      '--with-items',
      '--output',
      't.csv',
    );
    expect({ code, out: out.split('\n').slice(2) }).toEqual({
      code: 0,
      out: ['{"a":"y","b":0,"c":4}', '{"a":"y","b":1,"c":2}', ''],
    });
    expect(await read('t.csv')).toBe('a,b,c\nx,0,4\nx,1,2\ny,0,4\ny,1,2\n');
    expect(await das('run', '--command', 'cat', '--range', '0:2', '--follow')).toMatchObject({
      code: 0,
      out: '0\n1\n',
    });
  });

  it('keep their types from the command line to a table, and from there to a command', async () => {
    await writeFiles(folder, {
      'rows.py':
        'def map(p, params):\n    return [{"price (EUR)": p["x"] * params["k"], "2024": text} for text in ("", None)]\n',
    });
    const first = await das(
      'run',
      'rows.py',
      '--grid',
      'x=1.50,1',
      '--param',
      'k=2.0',
      '--param',
      'fast=False',
      '--output',
      'r.parquet',
    );
    expect(first.err).toContain('the script gets fast as the text "False"');
    expect(first).toMatchObject({ code: 0, err: expect.stringMatching(/1\.50 as the number 1\.5[^]*x \(1\.50, 1\)/) });
    await das('results', findJob(first), '--output', 'r.csv.gz');
    for (const name of ['r.parquet', 'r.csv.gz'])
      expect(await das('run', '--input', name, '--command', 'echo {price (EUR)}:{2024}')).toMatchObject({
        out: '3.0:\n3.0:\n2.0:\n2.0:\n',
      });
    expect(await das('run', '--input', 'r.parquet', '--command', 'echo {price (USD)}')).toMatchObject({
      code: 2,
      err: expect.stringContaining('{price (EUR)}'),
    });
  });

  it('are refused as a table that would change them', async () => {
    await writeFiles(folder, { 'nul.py': 'def map(n):\n    return {"text": chr(n)}\n' });
    expect(await das('run', 'nul.py', '--range', '0:1', '--output', 'nul.csv')).toMatchObject({
      code: 2,
      err: expect.stringContaining('NUL character'),
    });
  });

  it('skip the failed items of a failed job, and name tolerated failures', async () => {
    const failed = await das(
      'run',
      'sweep.py',
      ...grid,
      '--param',
      'k=0',
      '--retries',
      '2',
      '--follow',
      '--with-items',
    );
    expect(failed).toMatchObject({ code: 1, out: expect.not.stringContaining('$failed') });
    await das('results', findJob(failed), '--partial', '--output', 't.tsv');
    expect(await read('t.tsv')).toMatch(
      /^a\tb\tc\t\$error\nx\t0\t\tZeroDivisionError.*\nx\t1\t4\t\ny\t0\t\t.*\ny\t1\t4\t\n$/,
    );
    await das('retry', findJob(failed), '--tolerate', '2', '--output', 't.csv');
    expect(await read('t.csv')).toMatch(/^a,b,c,\$error\nx,0,,.*ZeroDivisionError.*\nx,1,4,\ny,0,,.*\ny,1,4,\n$/);
  });
});

describe('a command with fields', () => {
  it('reads a table, and is refused with the list of fields if it names another one, also as a retry', async () => {
    await writeFiles(folder, { 'people.csv': 'name,town\n"a; b",x/y.z\n' });
    const run = (command: string) => das('run', '--input', 'people.csv', '--command', command);
    const first = await run("echo {name} {town/.} | awk '{print}'");
    expect(first).toMatchObject({ code: 0, out: 'a; b y\n' });
    const refusal = { code: 2, err: expect.stringContaining('{name}, {town}') };
    expect(await run('echo {twon}')).toMatchObject(refusal);
    expect(await das('retry', findJob(first), '--all', '--command', 'echo {twon}')).toMatchObject(refusal);
    expect(await das('retry', findJob(first), '--all', '--command', 'echo {town}')).toMatchObject({
      code: 0,
      out: 'x/y.z\n',
    });
  });
});

function getId({ code, out, err }: Awaited<ReturnType<typeof das>>): string {
  expect({ code, err }).toEqual({ code: 0, err: expect.not.stringContaining('error') });
  return out.trim();
}

describe('the files of --include', () => {
  const include = ['--include', 'ref.txt', '--range', '0:1'];

  it('arrive for a command, for a program next to its file, and in the folder of an item', async () => {
    await writeFiles(folder, { 'next.sh': 'cat "$(dirname "$0")/ref.txt"' });
    for (const code of [['--command', 'cat ref.txt'], ['next.sh'], ['--command', '--', 'cat', 'ref.txt']])
      expect(await das('run', ...include, ...code)).toMatchObject({ code: 0, out: 'included\n' });
    await das('run', ...include, '--command', 'cp ref.txt copy.txt', '--output-dir', 'copies');
    expect(['copy.txt', 'ref.txt'].map((name) => existsSync(join(folder, 'copies', name)))).toEqual([true, false]);
  });

  it('stay with a corrected command', async () => {
    const failed = await das('run', ...include, '--retries', '1', '--command', 'exit 1');
    expect(await das('retry', findJob(failed), '--command', 'cat ref.txt')).toMatchObject({
      code: 0,
      out: 'included\n',
    });
  });

  it.each(Object.entries(kinds))('must exist for a %s', async (_, code) =>
    expect(await das('run', ...code, '--include', 'missing.txt', '--range', '0:1')).toMatchObject({
      code: 2,
      err: expect.stringContaining('--include'),
    }),
  );
});

describe('a retry of the failed items', () => {
  const failSecond = ['--command', 'test {} = 0 && echo {}', '--range', '0:2', '--retries', '1'];

  it('keeps the objects of the job, and refuses one that is not stored', async () => {
    const { sha256 } = await running.node(1).call(api.storeObject, {}, { upload: new Blob(['data']) });
    const code = { text: 'def main(params): raise ValueError()' };
    const { id } = await running.runJob({ code, retries: 0, objects: [sha256] });
    expect((await end((await retry(id, {})).id)).objects).toEqual([sha256]);
    const refused = retry(id, { objects: ['a'.repeat(64)] });
    await expect(refused).rejects.toMatchObject({ problem: { code: 'OBJECT_NOT_FOUND' } });
  });

  it('keeps the format of the results, and says how many come from other code or parameters', async () => {
    const first = await das('run', ...failSecond, '--set', 'output-format=json');
    expect(first.code).toBe(1);
    const again = (old: { err: string }, ...words: string[]) => das('retry', findJob(old), ...words);
    const refused = await again(first, '--set', 'output-format=text');
    expect(refused).toMatchObject({
      code: 2,
      err: expect.stringMatching(/--set output-format: .*json results[^]*--all/),
    });
    const same = await again(first);
    expect(same.err).not.toContain('come from');
    const changed = await again(same, '--param', 'k=100');
    expect(changed.err).toContain('1 item come from other parameters;');
    const { out, err } = await again(changed, '--command', 'echo {}', '--json');
    expect({ out, err }).toEqual({
      out: '0\n1\n',
      err: expect.stringContaining('1 item come from other code or other parameters'),
    });
    expect((await again(changed, '--all')).err).not.toContain('come from');
    const withVariable = await again(await das('run', ...failSecond, '--env', 'A=1'));
    expect(withVariable.err).not.toContain('come from');
    expect((await again(withVariable, '--env', 'A=2')).err).toContain('come from other variables;');
  });
});

describe('--resume in a sandbox', () => {
  const script = [
    'import os',
    'def map(item):',
    '    if item == "bad": raise ValueError(item)',
    '    token = os.urandom(8).hex()',
    '    open(f"{item}-{token}", "w").write(token)',
    '    return [item, token, "x" * (1_800_000 if item == "large" else 0)]',
  ];
  beforeAll(() => writeFiles(folder, { 'random.py': script.join('\n') }));

  /** Returns the random token of each result, which shows whether the item has run again. */
  async function run(items: string, ...words: string[]) {
    await writeFiles(folder, { 'reuse.txt': items.replaceAll(' ', '\n') });
    const flags = ['--retries', '1', '--tolerate', '1', '--output', '-', ...words];
    const { out, err } = await das('run', 'random.py', '--input', 'reuse.txt', ...flags);
    const lines = out.split('\n').slice(0, -1);
    return { err, lines, id: /^job (j-\w+)/m.exec(err)?.[1] ?? '' };
  }

  it('keeps the results and files of equal items at their new positions, and runs the others', async () => {
    const old = await run('a large b bad a c', '--output-dir', 'old');
    expect(old.err).toMatch(/succeeded in .*: 5 items succeeded, 1 failed/);
    const { err, lines, id } = await run('new c a a a bad large b end', '--output-dir', 'new/{#}', '--resume');
    expect(err).toMatch(new RegExp(`^note: resumed 5 of 9 items from job ${old.id}\n`));
    // Each result is used once, so the third `a` runs.
    expect(lines.map((line) => (line.startsWith('[') ? old.lines.indexOf(line) : 'failed'))).toEqual([
      -1,
      5,
      0,
      4,
      -1,
      'failed',
      1,
      2,
      -1,
    ]);
    expect((await das('job', 'delete', old.id, '--yes')).code).toBe(0);
    expect((await das('files', id, '--output-dir', 'later/{#}')).code).toBe(0);
    for (const [n, line] of lines.entries()) {
      const [item, token] = line.startsWith('[') ? (JSON.parse(line) as string[]) : [];
      if (item !== undefined)
        expect(await readFile(join(folder, `later/${n + 1}/${item}-${token}`), 'utf8')).toBe(token);
    }
    const retried = await das('retry', id, '--output', '-');
    expect(retried.out.split('\n').slice(0, 5)).toEqual(lines.slice(0, 5));
  });

  it('takes the newest job that matches, names the differences if none does, and notes outside data', async () => {
    const { id, lines } = await run('a');
    const other = await run('a', '--resume', '--param', 'k=1', '--set', 'strict-json');
    expect(other.err).toContain(`all items run, because job ${id} differs in the parameters, and in --set strict-json`);
    expect(other.lines).not.toEqual(lines);
    const resumed = await run('a', '--resume', '--network');
    expect(resumed.lines).toEqual(lines);
    expect(resumed.err).toContain('outside of the job was not compared');
    expect((await das('retry', id, '--all', '--resume')).err).toContain('das retry JOB keeps');
  });

  it('makes the option reuse a wish instead of a demand', async () => {
    const job = { code: { text: 'def map(n): return -n' }, input: { range: [0, 2] } };
    const { id } = await running.runJob(job);
    for (const [more, error, note] of [
      [{ reuse: id, params: { k: 1 } }, 'differs in the parameters', 'differs in the parameters'],
      [{ reuse: 'j-0123456789' }, 'does not exist', 'was deleted'],
    ] as const) {
      await expect(running.node(1).submit({ ...job, ...more })).rejects.toThrow(error);
      const { notes, reused } = await running.runJob({ ...job, ...more, resume: true });
      expect({ notes, reused }).toEqual({ notes: [expect.stringContaining(note)], reused: undefined });
    }
  });

  it('compares files by name and content, and not by their time', async () => {
    const words = ['run', '--files', 'inputs', '--command', 'cat {}'];
    await writeFiles(folder, { 'inputs/a': '1\n', 'inputs/b': '2\n' });
    await das(...words);
    await writeFiles(folder, { 'inputs/b': '3\n', 'inputs/c': '1\n' });
    utimesSync(join(folder, 'inputs/a'), 1e9, 1e9);
    expect(await das(...words, '--resume')).toMatchObject({
      out: '1\n3\n1\n',
      err: expect.stringMatching(/resumed 1 of 3/),
    });
  });
});
