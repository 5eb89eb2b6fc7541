// @tier ci
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import * as fc from 'fast-check';
import { createRenderer } from './render.js';
import { compileShell, findShellFields } from './shell-template.js';

type Shell = 'dash' | 'bash';
/** Builds shell text from a word, or from a command that prints something. */
type Form = (inner: string) => string;

/** Each form prints the value of a word in angle brackets, once for each word that the shell makes of it. */
const printers: readonly Form[] = [
  (word) => `printf '<%s>' ${word}`,
  (word) => `v=${word}; printf '<%s>' "$v"`,
  (word) => `f() { printf '<%s>' ${word}; }; f other`,
  (word) => `for v in ${word}; do printf '<%s>' "$v"; done`,
  (word) => `case ${word} in ${word}) printf '<%s>' ${word};; esac`,
  (word) => `case other in (${word}) ;; *) printf '<%s>' ${word};; esac`,
  (word) => `v=${word}; v=$v$v; printf '<%s>' "\${v#${word}}"`,
  (word) => `{ : $(( $(printf '<%s>' ${word} >&4; echo 1) + 1 )); } 4>&1`,
  () => `printf %s "$(cat <<END\n<{}>\nEND\n)"`,
  () => `printf %s "$(tail -n +2 <<-END\n\tit's "\n\t<\${unset:-{}}>\n\tEND\n)"`,
];
const bashPrinters: readonly Form[] = [
  (word) => `a=(${word}); printf '<%s>' "\${a[@]}"`,
  (word) => `a=([1]=${word}); printf '<%s>' "\${a[@]}"`,
  (word) => `[[ ${word} == ${word} && ${word}. =~ ^${word}\\.$ ]] && printf '<%s>' ${word}`,
  (word) => `v=x; printf '<%s>' "\${v/x/${word}}"`,
  (word) => `printf %s "$(cat <<< '<'${word}'>')"`,
  (word) => `: $'\\''; printf '<%s>' ${word}`,
];
const words = ['{}', '"{}"', "''{}", '{}""', '${unset:-{}}', '"${unset:-{}}"', '"${unset:-"{}"}"', '${unset-"{}"}'];
/** Single quotes protect a placeholder only without the rules of GNU parallel. */
const values = { count: 1 };

const toBackticks: Form = (command) => `\`${command.replaceAll(/[\\`]/g, '\\$&')}\``;
/** Each form runs a command and keeps its output. */
const wrappers: readonly Form[] = [
  (command) => `printf %s "$( ${command})"`,
  (command) => `o=${toBackticks(command)}; printf %s "$o"`,
  (command) => `printf %s "\${unset:-$( ${command})}"`,
  (command) => `printf %s "$(case x in x) ${command};; esac)"`,
  (command) => `g() { ${command}; }; (g a b)`,
  (command) => `# it's a "comment {}\n${command}`,
  (command) => `: '"' "'" \\' \\" a#b $# '{}'; ${command}`,
  (command) => `: <<'QUOTED'\nit's {}\nQUOTED\n${command}`,
  (command) => `IFS=a/; set -- x; ${command}`,
];

const attacks = ['$(>ran)', '`>ran`', 'a[$(>ran)]', ';>ran;', '\n>ran\n', '\nEND\n', '{}', '${HOME}', '-n', 'ü'];
const items = fc
  .array(fc.constantFrom(...attacks, ...Array.from(' \t\'"\\*?[]&~#!)}|/a')), { maxLength: 6 })
  .map((pieces) => pieces.join(''));

const createTemplates = (shell: Shell): fc.Arbitrary<string> =>
  fc
    .tuple(
      fc.constantFrom(...printers, ...(shell === 'bash' ? bashPrinters : [])),
      fc.constantFrom(...words, "'{}'", "${unset:-'{}'}"),
      fc.shuffledSubarray([...wrappers], { maxLength: 3 }),
    )
    .map(([print, word, around]) => around.reduce((command, wrap) => wrap(command), print(word)));

describe('shell text with placeholders', () => {
  const folder = createTestFolder();

  function run(shell: Shell, source: string, item: string) {
    const { text, variables, fault } = compileShell(source, { values });
    const env = { PATH: '/usr/bin:/bin', ...Object.fromEntries(Object.keys(variables).map((name) => [name, item])) };
    const { stdout, stderr } = spawnSync(shell, ['-c', text], {
      cwd: folder,
      env,
      stdio: ['ignore'],
      encoding: 'utf8',
    });
    return { stdout, stderr, fault, hasRun: existsSync(join(folder, 'ran')) };
  }
  const listUses = (source: string): string[] => Object.values(compileShell(source).variables).map(({ use }) => use);

  it.each(['dash', 'bash'] as const)(
    'gives the item to %s as one unchanged word, and never runs it',
    async (shell) => {
      const property = fc.property(createTemplates(shell), items, (source, item) => {
        // bash 5.2 loses a semicolon after a here-document in $(…). So the template must first work with a fixed word.
        fc.pre(run(shell, source.replaceAll('{}', 'word'), '').stdout === '<word>');
        expect(run(shell, source, item)).toEqual({ stdout: `<${item}>`, stderr: '', hasRun: false });
      });
      await fc.assert(property, { numRuns: 150, maxSkipsPerRun: 1 });
    },
    120_000,
  );

  it('is shown as a text that does the same', async () => {
    const property = fc.property(createTemplates('bash'), items, (source, item) => {
      fc.pre(run('bash', source.replaceAll('{}', 'word'), '').stdout === '<word>');
      const text = createRenderer({ run: 'shell', text: source, values }).render({ values: [item], run: {} });
      const { stdout } = spawnSync('bash', ['-c', text], { cwd: folder, stdio: ['ignore'], encoding: 'utf8' });
      expect(stdout).toBe(`<${item}>`);
      expect(existsSync(join(folder, 'ran'))).toBe(false);
    });
    await fc.assert(property, { numRuns: 100, maxSkipsPerRun: 1 });
  });

  it.each([
    'echo $(( {} ))',
    'echo "$(( ${unset:-{}} * 1 ))"',
    'cat <<END\n$(({}))\nEND',
    'echo `echo $(( {} ))`',
    'echo $[ {} ]',
    '(( v = {} )); echo $v',
    'for (( v = {}; v < 2; v++ )); do echo $v; done',
    '[[ {} -eq 1 ]] && echo 1',
    '[[ ! 0 -ge "{}" ]] && echo 1',
    'a=(0 1); [[ -v a[{}] ]] && echo 1',
    'a=(0 1); echo "${a[{}]}"',
    'a[{}]=x; echo ${!a[@]}',
    'a=([{}]=x); echo ${!a[@]}',
    'v=01; echo ${v:{}}',
    'v=10; echo ${v:0:{}}',
    'let v={}; echo $v',
    'declare -ri v={}; echo $v',
    'declare "-i" v={}; echo $v',
    'declare -a v={}; echo $v',
    'builtin let v={}; echo $v',
    'a=(0 1); [ -v "a[{}]" ] && echo 1',
    'a=(1 2); unset "a[{}]"; echo ${a[@]}',
    'OPTIND={}; echo $OPTIND',
    'echo 1 >&{}',
  ])('accepts only integers where bash evaluates the item: %j', (source) => {
    expect(listUses(source)).toEqual(['integer']);
    expect(run('bash', source, '1').stdout).toBe('1\n');
  });

  it.each([
    ['cp {/} x', 'argument'],
    ['cp x "{/}.bak"', 'argument'],
    ['echo $(( $(wc -l {/}) ))', 'argument'],
    ['cp x small_{/}', 'text'],
    ['echo {/}', 'text'],
    ['name={/}', 'text'],
    ['export name={/}', 'text'],
    ['declare -a names=({/})', 'text'],
    ['grep -v {/}', 'argument'],
  ])('knows whether the placeholder in %j begins an argument', (source, use) => {
    expect(listUses(source)).toEqual([use]);
  });

  it.each(["echo '{}'", "echo $'{}'", `echo "$(echo 'a {}')"`, "cat <<'END'\n{}\nEND", 'cat <<\\END\n{}\nEND'])(
    'keeps the quoted placeholder in %j, with a note',
    (text) => {
      const notes = [expect.stringMatching(/^\{\} in line \d is not replaced/)];
      expect(compileShell(text)).toMatchObject({ text, variables: {}, notes });
    },
  );

  it.each(['find . -exec rm \\{} +', 'echo ${#} ${x:-${#}}', 'true # {}', "awk '{print}'", 'if'])(
    'leaves %j unchanged, without a note',
    (text) => expect(compileShell(text)).toMatchObject({ text, variables: {}, notes: [] }),
  );

  it.each(['echo $V_{}', 'echo "$V_{1}"', 'echo ${V_{}}', 'echo $(($V{#}))', 'cat <<E\n$V{.}\nE', 'echo ${}'])(
    'refuses a placeholder in the name of a variable: %j',
    (source) => expect(compileShell(source, { values }).fault?.message).toContain('name of a variable'),
  );

  it.each([
    '${V}{}',
    '"$V"{}',
    '$V/{}',
    '$V {}',
    '\\$V{}',
    "'$V{}'",
    '$1{}',
    '$${}',
    '${V:-{}}',
    '$V${W} {}',
    '$(($V+{}))',
  ])('accepts a placeholder after the name of a variable: %s', (word) =>
    expect(compileShell(`echo ${word}`, { values }).fault).toBeUndefined(),
  );

  it('suggests texts that work for both meanings of such a name', () => {
    const { message } = compileShell('echo $V_{}_x', { values }).fault!;
    const hints = [...message.matchAll(/write ([^;]+)/g)].map(([, hint]) => hint);
    expect(run('bash', `export V_=1 V_a_x=7; echo ${hints.join(' ')}`, 'a').stdout).toBe('7 1a_x\n');
  });

  it.each([
    ['a syntax error', 'echo "{}'],
    ['a nested syntax error', 'echo `if {}`'],
    ['deep nesting', `echo ${'$(echo '.repeat(5_000)}{}${')'.repeat(5_000)}`],
    ['deep arithmetic', `echo $(( ${'('.repeat(30_000)}{}${')'.repeat(30_000)} ))`],
    ['too many placeholders', '{}'.repeat(60_000)],
  ])('has a fault for %s', (_, source) => expect(compileShell(source).fault).toBeDefined());
});

describe('the word around a placeholder for several values', () => {
  const rules = { values: { repeats: true } };

  it.each([
    ['rm $(pwd)/{}', 'rm $(pwd)/a $(pwd)/b'],
    ['rm "$(pwd -P)/{}"', 'rm "$(pwd -P)/a" "$(pwd -P)/b"'],
    ['rm {}/`date`;ls', 'rm a/`date` b/`date`;ls'],
    ['echo $(ls {}/x)', 'echo $(ls a/x b/x)'],
    ['echo "got {}" "{1}/my dir"', 'echo "got a b" "a/my dir"'],
  ])('is repeated as a whole in %s', (text, expected) => {
    const shown = createRenderer({ run: 'shell', text, ...rules }).render({ values: ['a', 'b'], run: {} });
    expect({ shown, fault: compileShell(text, rules).fault }).toEqual({ shown: expected, fault: undefined });
  });

  it('can end with the backticks around it', () => expect(compileShell('echo `ls {}/x`', rules).fault).toBeUndefined());

  it.each(["rm {}/'my dir'", 'rm "my dir/{}"', 'rm $(dirname {1})/{}', 'rm {}/$(a $(b))', 'rm `pwd -P`/{}'])(
    'is refused if it cannot be repeated, as in %s',
    (text) => {
      expect(compileShell(text, rules).fault?.message).toContain('repeat the word');
      expect(compileShell(text, { values: { repeats: true, count: 1 } }).fault).toBeUndefined();
    },
  );
});

describe('names in braces', () => {
  it.each([
    ['cp {a} "{b.c/.}" $(( {größe} + 1 ))', 'a required, b.c required, größe required'],
    ["awk '{print}' ${HOME} # {a}", 'print quoted, HOME quoted'],
    ['echo ${x:-{a}} {first name} {n}; exec {fd}>log', 'a optional, first name possible, n required, fd optional'],
    ['x=1; echo ${x} {a,b} {a..z} {1} \\{a} {}', 'a,b possible, a..z possible, 1 possible'],
    ["{ echo; }; echo {it's} {a} {price (EUR)}", "it's possible, a required, price (EUR) possible"],
    [`tr '{' "}" < {a}`, 'a required'],
    [`echo {#} '{#}' $(( {#} + 1 )); tr '{' "}" < {a}`, 'a required'],
  ])('are found in %s', (source, expected) =>
    expect(
      findShellFields(source)
        .map(({ name, kind }) => `${name} ${kind}`)
        .join(', '),
    ).toBe(expected),
  );
});
