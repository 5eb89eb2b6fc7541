// @tier ci
import { readdirSync, readFileSync } from 'node:fs';
import type { CommandSpec } from '@das/contracts';
import { type WorkerHarness, useWorkers } from '../testing/runtime-harness.js';
import { benchHarness } from '../testing/bench-harness.js';
import { type ReceivedOutput, cutWork, mapItems, mapRange, runPart } from '../testing/runtime-parts.js';

const plain: CommandSpec = { run: 'shell', words: [], perItem: false, items: 'text', results: 'text' };
const toJsonItems = (...items: unknown[]) => mapItems(items.map((item) => JSON.stringify(item)));

const code = { language: 'command', filename: 'count.sh' } as const;

describe('a command', () => {
  const workers = useWorkers(() => benchHarness({ how: 'fork' }));

  const load = (text: string, how: Partial<CommandSpec> = {}): Promise<WorkerHarness> =>
    workers.load({ ...code, text, node: 'node-1', command: { ...plain, ...how } });
  const ran = async (text: string, work = mapRange(0, 4), how: Partial<CommandSpec> = {}): Promise<ReceivedOutput> =>
    runPart((await load(text, how)).worker, work);
  const messages = ({ failures }: ReceivedOutput): Array<[number, string]> =>
    failures.map(({ item, message }) => [item, message]);

  it('receives text unchanged and other values as JSON, and returns text', async () => {
    const { lines } = await ran('cat', toJsonItems('ä b', 5, { a: [1, 'x y'] }, '', null));
    expect(lines.map((line) => JSON.parse(line) as unknown)).toEqual(['ä b', '5', '{"a":[1,"x y"]}', '', 'null']);
  });

  it('receives and returns JSON if that is configured', async () => {
    const how = { items: 'json', results: 'json' } as const;
    expect((await ran('cat', toJsonItems('a\nb', { a: 1 }), how)).lines).toEqual(['"a\\nb"', '{"a":1}']);
    const odd = await ran('echo 1; echo oops; echo 3', mapRange(0, 3), how);
    expect({ lines: odd.lines, messages: messages(odd) }).toEqual({
      lines: ['1', '3'],
      messages: [[1, expect.stringContaining('invalid JSON')]],
    });
  });

  it.each<Partial<CommandSpec>>([{}, { run: 'words', words: ['printf', '<%s>', '{a}', '{a/.}', '{n}', '{b}'] }])(
    'gets each field as one word, and fails an item without the field: %j',
    async (how) => {
      const text = "printf '<%s>' {a} {a/.} {n} {b}";
      const { worker } = await workers.load({
        ...code,
        text,
        node: 'node-1',
        command: { ...plain, ...how },
        fields: ['a', 'n'],
      });
      const output = await runPart(worker, toJsonItems({ a: 'd/$(x) *.gz', n: [1] }, { n: 1 }));
      expect({ lines: output.lines, messages: messages(output) }).toEqual({
        lines: ['"<d/$(x) *.gz><$(x) *><[1]><{b}>"'],
        messages: [[1, expect.stringContaining('no such field')]],
      });
    },
  );

  it('gets fields with any name, numbers as they were typed, and null as an empty text', async () => {
    const text = "printf '<%s>' {price (EUR)} {2024} {No.} {it's} $DAS_PARAM_x";
    const fields = ['price (EUR)', '2024', 'No.', "it's"];
    const { worker } = await workers.load({
      ...code,
      text,
      node: 'node-1',
      command: plain,
      fields,
      exactParams: '{"x":2.50}',
    });
    const item = `{"price (EUR)": 1.10, "2024": [1e3], "No.": "a.b", "it's": null}`;
    expect((await runPart(worker, mapItems([item]))).lines).toEqual(['"<1.10><[1e3]><a.b><><2.50>"']);
  });

  it.each([
    [`basename -a -- {} "{}"x '$y "'{#}''`, ['"$(a) *\\n$(a) *x\\n$y \\"1"']],
    ['echo {}', ['"$(a) *"']],
    ['type -t {}', []],
    ['no-such-program {}', []],
  ])('starts a single program with the same effect as a shell: %s', async (text, expected) => {
    const run = (command: string) => ran(command, toJsonItems('$(a) *'));
    const direct = await run(text);
    const inShell = await run(`${text} # A comment needs a shell.`);
    expect({ lines: direct.lines, messages: messages(direct) }).toEqual({
      lines: expected,
      messages: messages(inShell),
    });
  });

  it('starts no shell for a single program', async () => {
    const items = () => toJsonItems('SHLVL', 'PWD');
    expect(messages(await ran('printenv {}', items()))).toEqual([[0, 'the command ended with exit code 1']]);
    expect(messages(await ran('printenv {};', items()))).toEqual([]);
  });

  it('returns the items that were not sent', async () => {
    const { lines, failures, end } = await ran('echo {}', cutWork());
    expect({ lines, failures, kind: end.kind }).toEqual({ lines: ['"1"', '"2"'], failures: [], kind: 'ended' });
  });

  it('fails only the items that contain a line break, and returns a line that is not UTF-8 as bytes', async () => {
    const two = await ran('cat', toJsonItems('a', 'b\nc', 'd'));
    expect({ lines: two.lines, messages: messages(two) }).toEqual({
      lines: ['"a"', '"d"'],
      messages: [[1, expect.stringContaining('line break')]],
    });
    const latin = await ran(`printf 'a\\nb\\344\\nc\\n'`, mapRange(0, 3));
    expect({ lines: latin.lines, messages: messages(latin) }).toEqual({
      lines: ['"a"', '{"$bytes":2,"base64":"YuQ="}', '"c"'],
      messages: [],
    });
  });

  it.each(['sort -n | cat', 'all=$(cat); echo "$all"', `yes x | head -n 4; cat >/dev/null`, `cat; printf ''`])(
    'may write its output at any time: %s',
    async (text) => {
      const { lines, end } = await ran(text);
      expect({ lines: lines.length, kind: end.kind }).toEqual({ lines: 4, kind: 'ended' });
    },
  );

  it('fails with the numbers of lines and items if it does not write one line per item', async () => {
    expect((await ran('grep 1', mapRange(0, 20))).end).toMatchObject({
      kind: 'fatal',
      failure: { message: expect.stringContaining('wrote 11 lines for items 1 to 20, 20 of them') },
    });
    expect((await ran('head -n 3', mapRange(0, 200_000))).end).toMatchObject({
      kind: 'fatal',
      failure: { message: expect.stringContaining('wrote 3 lines for items 1 to 200000') },
    });
    expect((await ran('yes', mapRange(0, 20))).end.kind).toBe('fatal');
    expect(messages(await ran('echo a; echo b', mapRange(7, 8)))).toEqual([
      [7, 'the command wrote 2 lines for 1 item'],
    ]);
  });

  it('blames no item for a surplus line that is too long to be a result', async () => {
    const text = 'cat; head -c 17000000 /dev/zero';
    expect((await ran(text, toJsonItems('a', 'b', '\ud800'))).end).toMatchObject({
      failure: { message: expect.stringContaining('wrote 3 lines for items 1 to 2') },
    });
    expect(messages(await ran(text, mapRange(7, 8)))).toEqual([[7, 'the command wrote 2 lines for 1 item']]);
  });

  it('keeps the results from before a failure, and reports the failed item, for early and late output', async () => {
    const atOnce = `while read x; do [ $x = 57 ] && { echo "no $x" >&2; exit 3; }; echo $x; done`;
    const late = `o=; while read x; do [ $x = 57 ] && { echo "no $x" >&2; exit 3; }; o="$o$x\n"; done; printf "$o"`;
    for (const text of [atOnce, late]) {
      const output = await ran(text, mapRange(0, 100));
      expect(messages(output)).toEqual([[57, 'the command ended with exit code 3 after printing: no 57']]);
      expect(output.lines.length).toBe(99);
    }
  });

  it('accepts the last line only after a successful exit', async () => {
    const output = await ran('cat; kill -9 $$', mapRange(0, 3));
    expect(output.lines).toEqual(['"0"', '"1"']);
    expect(messages(output)).toEqual([[2, 'the command was killed by SIGKILL']]);
  });

  it('runs once per item if an argument contains a placeholder, and never uses items as shell text', async () => {
    const items = ['$(echo x)', "a'b", 'c"d', '; exit 9', '-n', 'two\nlines', '  '];
    const output = await ran(`printf '%s|' {} "<{}>" '{}' a{}b {#}; cat`, toJsonItems(...items));
    expect(output.lines.map((line) => JSON.parse(line) as string)).toEqual(
      items.map((item, n) => `${item}|<${item}>|{}|a${item}b|${n + 1}|`),
    );
    const words = await ran('shown', toJsonItems(...items), { run: 'words', words: ['printf', '%s|', '{}', '{#}'] });
    expect(words.lines.map((line) => JSON.parse(line) as string)).toEqual(items.map((item, n) => `${item}|${n + 1}|`));
  });

  it.each([
    ['echo "$(basename {})"', 'dir/my photo.jpg', 'my photo.jpg'],
    ['echo $(( {} * 2 ))', -21, '-42'],
    ['f() { echo {}; }; f x', 'a  b', 'a  b'],
    ["cat <<END\nit's {}\nEND", 'a  b', "it's a  b"],
    ['set -- x y; shift; echo {#} {} $# ${#} # {#}', 'a', '1 a 1 1'],
    ['echo $(( {#} * 2 )) "$(echo {#})" x{#}', 'a', '2 1 x1'],
  ])('replaces the placeholder in %j', async (text, item, result) => {
    const output = await ran(text, toJsonItems(item));
    expect(output).toMatchObject({ lines: [JSON.stringify(result)], failures: [], end: { kind: 'ended' } });
  });

  it.each([
    ['echo $((10#{} + 1))', '08', '9'],
    ['[[ 10#"{}" -eq 9 ]] && echo 9', '009', '9'],
    ['echo $((16#{} + 0x{}))', '0f', '30'],
    ['echo $((1{} - 100))', '08', '8'],
  ])('accepts only digits of the base where the item continues a number: %s', async (text, item, result) => {
    const bad = ['1+a[$(echo 0)]', '', '-1', 'z', '0x1', '9'.repeat(20)];
    const output = await ran(text, toJsonItems(...bad, item));
    expect(output.lines).toEqual([`"${result}"`]);
    expect(messages(output)).toEqual(bad.map((_, n) => [n, expect.stringContaining('digits')]));
  });

  it('fails the items that arithmetic would run, or read as another number', async () => {
    const items = ['a[$(echo ran >&2)]', '1+1', '010', '', '5\n', '٥', '9223372036854775808', '9223372036854775807'];
    const output = await ran('echo $(( {} ))', toJsonItems(...items));
    expect(output.lines).toEqual(['"9223372036854775807"']);
    expect(messages(output)).toEqual(items.slice(0, -1).map((_, n) => [n, expect.stringContaining('an integer')]));
  });

  it.each(['echo $(( $(basename {} .txt) + 1 ))', 'n={}; echo $((n + 1))', 'declare -i n; n={}; echo $((n + 1))'])(
    'fails an item with a program in a subscript, because it can reach the arithmetic of %j',
    async (text) => {
      const output = await ran(text, toJsonItems('a[$(echo 0)]', 'a[`echo 0`]', '1'));
      expect(output.lines).toEqual(['"2"']);
      expect(messages(output)).toEqual([0, 1].map((n) => [n, expect.stringContaining('could run')]));
    },
  );

  it('accepts such an item if the shell calculates only with fixed numbers', async () => {
    const { lines } = await ran('v=({}); echo "${v[0]}${v[@]:1}"; : >&2', toJsonItems('a[$(b)]'));
    expect(lines).toEqual(['"a[$(b)]"']);
  });

  it('runs in bash, so that a pipeline can fail with its first program', async () => {
    const pipeline = 'set -o pipefail; (exit 3) | wc -l';
    for (const run of ['shell', 'file'] as const)
      expect(messages(await ran(pipeline, mapRange(0, 1), { run }))).toEqual([
        [0, 'the command ended with exit code 3'],
      ]);
  });

  it('can use the parts of a path', async () => {
    const { lines } = await ran(`echo {.} {/} {//} {/.}`, toJsonItems('/a/b.c/d.tar.gz', 'x', 'y/.z'));
    expect(lines).toEqual(['"/a/b.c/d.tar d.tar.gz /a/b.c d.tar"', '"x x . x"', '"y/ .z y "']);
  });

  it('fails items that an argument cannot contain, with a message', async () => {
    const output = await ran('printf %s {}', toJsonItems('a\0b', 'x'.repeat(200_000), 'ok'));
    expect(output.lines).toEqual(['"ok"']);
    expect(messages(output)).toEqual([
      [0, expect.stringContaining('NUL')],
      [1, expect.stringContaining('200000 bytes, but an argument can have at most 130048')],
    ]);
  });

  it('can read one item as its input, and return any output', async () => {
    const output = await ran('n=$(wc -c); [ $n = 3 ] && exit 4; echo $n; echo', toJsonItems('a\nb', 'c', 'dd', 'e'), {
      perItem: true,
    });
    expect(output.lines).toEqual(['"4\\n"', '"2\\n"', '"2\\n"']);
    expect(messages(output)).toEqual([[2, 'the command ended with exit code 4']]);
  });

  it('can be a file in any language, with arguments', async () => {
    const file = { run: 'file', words: ['--x', 'y z'] } as const;
    const python = '#!/usr/bin/env python3\nimport sys\nfor l in sys.stdin: print(sys.argv[1:], l.strip())\n';
    expect((await ran(python, mapRange(0, 1), file)).lines).toEqual([`"['--x', 'y z'] 0"`]);
    expect((await ran('sed "s/^/$1 /"', mapRange(0, 1), file)).lines).toEqual(['"--x 0"']);
  });

  it('reports the node if its program cannot be started', async () => {
    const output = await ran('shown', mapRange(0, 3), { run: 'words', words: ['no-such-tool', '{}'] });
    expect(output.end).toMatchObject({
      kind: 'fatal',
      failure: { message: 'no-such-tool cannot be started on node-1: No such file or directory' },
    });
    const shell = await ran('no-such-tool', mapRange(0, 1));
    expect(shell.failures[0]).toMatchObject({
      code: 'COMMAND_NOT_RUN',
      message: expect.stringMatching(/exit code 127 after printing: .*no-such-tool: command not found/),
    });
  });

  it('passes on both streams of each item as bytes, and says how a failed one has ended', async () => {
    const text = `printf '\\377%s' {}; head -c 100000 /dev/zero >&2; [ {} = 0 ] || { [ {} = 1 ] && exit 3 || kill -TERM $$; }`;
    const { streams, failures } = await ran(text, mapRange(0, 3));
    expect({ stdout: streams.stdout, stderr: streams.stderr.map(({ length }) => length) }).toEqual({
      stdout: ['ÿ0', 'ÿ1', 'ÿ2'],
      stderr: [1e5, 1e5, 1e5],
    });
    expect(failures).toMatchObject([{ ending: { exitCode: 3 } }, { ending: { signal: 'SIGTERM' } }]);
  });

  it('explains a failure without standard error by the end of its output', async () =>
    expect((await ran('echo "< a"; exit 1', mapRange(0, 1), { perItem: true })).failures).toMatchObject([
      { code: 'COMMAND_FAILED', message: 'the command ended with exit code 1', traceback: '< a' },
    ]));

  it('does not run the items of `skip`, which keep their numbers', async () =>
    expect(
      (
        await ran('echo {#}', mapRange(0, 5), {
          skip: [
            [0, 1],
            [2, 4],
          ],
        })
      ).lines,
    ).toEqual(['""', '"2"', '""', '""', '"5"']));

  it.each([
    ['a.c:1: \\e[31merror\\e[m: no type\\n 1 | error x\\n   | ^\\n1 error generated.', 'a.c:1: error: no type'],
    ['Traceback\\n  File "a", line 1\\nKeyError: 1', 'KeyError: 1'],
    ['reading\\ntoo short\\n  at f', 'too short'],
  ])('has the line that states its error in the message: %s', async (text, line) =>
    expect(messages(await ran(`printf '${text}' >&2; exit 1`, mapRange(0, 1)))).toEqual([
      [0, `the command ended with exit code 1 after printing: ${line}`],
    ]),
  );

  it.each(['Warning: failed to launch javaldx', 'a.py:3: UserWarning: cannot cache', '[WARN] unable to log'])(
    'does not present a warning as its cause, but shows it: %s',
    async (text) =>
      expect((await ran(`echo '${text}' >&2; exit 1`, mapRange(0, 1))).failures).toMatchObject([
        { message: 'the command ended with exit code 1', traceback: text },
      ]),
  );

  it('has the last 20 lines of its standard error in a failure, however long they are', async () => {
    const { failures } = await ran(`seq -f '${'😀'.repeat(300)} %g' 30 >&2; exit 1`, mapRange(0, 1));
    expect(failures[0]?.traceback?.match(/\d+$/gm)).toEqual(Array.from({ length: 20 }, (_, n) => String(n + 11)));
  });

  it('has no access to the channel between worker and executor', async () => {
    const { lines } = await ran(`ls /proc/self/fd | tr '\\n' ' '; echo`, mapRange(0, 1), { perItem: true });
    expect(lines[0]).toMatch(/^"0 1 2 3 "?/);
    const { failures } = await ran('echo x >&3', mapRange(0, 1));
    expect(failures[0]?.message).toContain('ad file descriptor');
  });

  it('leaves no processes after its end or its cancellation', async () => {
    const mark = `das-command-${process.pid}`;
    await ran(`MARK=${mark} setsid -w true; MARK=${mark} sleep 300 & echo x`, mapRange(0, 2), { perItem: true });
    await noneLeft(mark);
    const script = await load(`echo begun >&2; export MARK=${mark}; sleep 300 & sleep 300`);
    const running = runPart(script.worker, mapRange(0, 1));
    while (processesWith(mark).length < 2) await new Promise(setImmediate);
    await script.cancel();
    expect((await running).end.kind).toBe('gone');
    await noneLeft(mark);
  });

  it('has a position for a syntax error in shell text, without running it', async () => {
    const { worker } = await workers.fresh();
    expect((await worker.inspect({ ...code, text: 'echo a\nif true; do\n' })).fault).toMatchObject({
      line: 2,
      text: 'if true; do',
      message: expect.stringMatching(/syntax error/i),
    });
    expect((await worker.inspect({ ...code, text: 'exit 3' })).functions?.map).toBe(true);
  });

  it('is checked with its placeholders replaced, and gets a note for those that stay', async () => {
    const { worker } = await workers.fresh();
    expect(await worker.inspect({ ...code, text: "cat <(echo {})\necho '{/}'" })).toMatchObject({
      functions: { map: true },
      notes: [expect.stringContaining('{/} in line 2 is not replaced')],
    });
    expect((await worker.inspect({ ...code, text: 'echo `if {}`' })).fault).toBeDefined();
    const long = `: ${'{} '.repeat(1_000)}${'x'.repeat(120_000)}`;
    expect((await worker.inspect({ ...code, text: long })).fault?.message).toContain('too long');
  });
});

describe('a command for files', () => {
  const workers = useWorkers(() => benchHarness({ how: 'bwrap' }));

  it.each<[string, Partial<CommandSpec>, string]>([
    ['cp {} {/} && cp {/} copy{/} && cat copy{/} && echo {/.}', {}, 'a-rf'],
    ['dirname', { run: 'words', words: ['dirname', '{/}/x{/}'] }, './-rf.txt'],
  ])('does not let a program mistake the name of a file for an option: %s', async (text, how, result) => {
    const { worker } = await workers.load({ ...code, text, command: { ...plain, ...how }, files: '/usr' });
    const { lines, failures } = await runPart(worker, toJsonItems({ name: '-rf.txt', bytes: 1, text: 'a' }));
    expect({ lines, failures }).toEqual({ lines: [JSON.stringify(result)], failures: [] });
  });
});

/** Waits until no process has the mark in its environment. A killed process is listed for a short time after its exit. */
async function noneLeft(mark: string): Promise<void> {
  while (processesWith(mark).length > 0) await new Promise(setImmediate);
}

function processesWith(mark: string): string[] {
  return readdirSync('/proc').filter((pid) => {
    try {
      return /^\d+$/.test(pid) && readFileSync(`/proc/${pid}/environ`, 'latin1').includes(`MARK=${mark}`);
    } catch {
      return false;
    }
  });
}
