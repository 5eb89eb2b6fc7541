// @tier ci
// @needs git
import { execFileSync } from 'node:child_process';
import { prepareArguments } from '../../../apps/cli/src/input/run-line/first-word.js';
import type { ProcessIo } from '../../../apps/cli/src/process-io.js';
import { buildProgram } from '../../../apps/cli/src/program.js';
import { repository } from '../support/harness.js';
import { listBlocks, listPages, listSteps, readPage } from './page.js';

/** Matches a comment, a word with its quoted parts, or a character that ends a command. */
const tokens = /#.*|(?:'[^']*'|"(?:\\.|[^"\\])*"|\$\([^)]*\)|[^\s'"|;&()<>])+|[|;&()<>\n]/g;

/** Returns the arguments of each `das` command in a shell text. */
function listCommands(text: string): string[][] {
  const commands: string[][] = [[]];
  for (const [token] of text.replaceAll('\\\n', ' ').matchAll(tokens)) {
    if (/^[#|;&()<>\n]/.test(token)) commands.push([]);
    else commands.at(-1)?.push(token.replaceAll(/['"]/g, ''));
  }
  return commands.flatMap((words) => {
    const [program, ...rest] = words.slice(words.findIndex((word) => !/^(\w+=|sudo$|nohup$)/.test(word)));
    return program === 'das' || program === './das' ? [rest] : [];
  });
}

/** Returns the message with which the command line rejects the arguments. It runs no command. */
async function findErrors(words: readonly string[]): Promise<string[]> {
  const lines: string[] = [];
  const io: Pick<ProcessIo, 'out' | 'err'> = { out: () => Promise.resolve(), err: (line) => void lines.push(line) };
  const program = buildProgram(io, '0');
  program.hook('preAction', () => Promise.reject(new Error('parsed')));
  await program
    .parseAsync(prepareArguments(program, words, { cwd: '/', env: {} }), { from: 'user' })
    .catch(() => undefined);
  return lines.filter((line) => line.startsWith('error:')).map((line) => `das ${words.join(' ')}: ${line}`);
}

const checkTexts = async (texts: readonly string[]): Promise<string[]> =>
  (await Promise.all(texts.flatMap(listCommands).map(findErrors))).flat();

it('no page reads the token from the default home, because DAS_HOME can name another one', () => {
  expect(listPages('*.md').filter((page) => /state\/das\/\S*token/.test(readPage(page)))).toEqual([]);
});

describe('the command line accepts the commands and options of', () => {
  // The changelog describes earlier states.
  it.each(listPages('*.md', ':!CHANGELOG.md'))('%s', async (page) => {
    const text = readPage(page);
    const scripts = listBlocks(text).filter(({ language, code }) => language === 'sh' && !code.startsWith('$ '));
    const complete = [...scripts.map(({ code }) => code), ...listSteps(text).map(({ command }) => command)];
    expect(await checkTexts(complete)).toEqual([]);
    // A sentence can name a command without its arguments.
    const mentioned = await checkTexts(text.match(/(?<=`)das [a-z][^`\n]*(?=`)/g) ?? []);
    expect(mentioned.filter((error) => error.includes('error: unknown'))).toEqual([]);
  });

  it('the messages of the product', async () => {
    // A hint has one of these beginnings. Few other texts do, and `prose` lists them.
    const hint = '(`|<code>|command: |(run|with|see|until|and) )\\Kdas( [a-z][a-z-]*)+';
    const paths = [
      'apps',
      'libs',
      'extensions',
      'sdk',
      'infra',
      'examples',
      'docker-compose.yml',
      ':!*.md',
      ':!*.spec.ts',
    ];
    const found = execFileSync('git', ['grep', '-IhoP', hint, '--', ...paths], { cwd: repository, encoding: 'utf8' });
    const prose = /^das (as|cannot|is|renew|systemd|alloc cannot)\b/;
    const errors = await checkTexts([...new Set(found.split('\n'))].filter((text) => !prose.test(text)));
    expect(errors.filter((error) => error.includes('unknown command'))).toEqual([]);
  });

  it('no page with a mistake', async () => {
    expect(await checkTexts(["seq 3 | A=1 das run 'a b.py' \\\n --rnage 0:3 # das no", 'das job; das jobs'])).toEqual([
      expect.stringContaining("unknown option '--rnage'"),
      expect.stringContaining('missing required argument'),
    ]);
  });
});
