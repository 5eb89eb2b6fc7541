import type { CommandSpec } from '@das/contracts';
import { benchHarness } from '../testing/bench-harness.js';
import { runPart, step } from '../testing/runtime-parts.js';
import { useWorkers } from '../testing/runtime-harness.js';

const once: CommandSpec = { run: 'words', words: [], once: true, perItem: false, items: 'text', results: 'text' };

const toPage = (text: string) => ({ count: 0, source: 0, raw: Buffer.from(text) });

describe('a command that runs once', () => {
  const { load } = useWorkers(() => benchHarness({ how: 'fork' }));

  const run = async (words: readonly string[], input?: readonly string[]): Promise<unknown> => {
    const left = [...(input ?? [])];
    const pages = input && (async () => (left.length === 0 ? undefined : toPage(left.shift()!)));
    const { worker } = await load({ language: 'command', filename: 'x', text: 'x', command: { ...once, words } });
    const { lines } = await runPart(worker, { ...step, kind: 'main', pages });
    return JSON.parse(lines.join('')) as unknown;
  };

  it('reports its exit code or its signal, and its resources', async () => {
    expect(await run(['sh', '-c', 'exit 7'])).toEqual({
      exitCode: 7,
      cpuMs: expect.any(Number),
      memoryBytes: expect.any(Number),
    });
    expect(await run(['sh', '-c', 'kill -USR1 $$'])).toMatchObject({ signal: 'SIGUSR1' });
    expect(await run(['no-such-program'])).toMatchObject({ exitCode: 127 });
    expect(await run(['/etc/passwd'])).toMatchObject({ exitCode: 126 });
  });

  it('gets its words unchanged, because {} has no special meaning', async () => {
    expect(await run(['sh', '-c', 'test "$1 $2" = "{} {#}"', 'x', '{}', '{#}'])).toMatchObject({ exitCode: 0 });
  });

  it('reads its standard input, which it may also ignore', async () => {
    const large = Array.from({ length: 20 }, () => 'x'.repeat(1_000_000));
    expect(await run(['sh', '-c', 'test $(wc -c) = 20000000'], large)).toMatchObject({ exitCode: 0 });
    expect(await run(['sh', '-c', 'exit 4'], large)).toMatchObject({ exitCode: 4 });
    expect(await run(['sh', '-c', 'test -z "$(cat)"'], [])).toMatchObject({ exitCode: 0 });
  });
});
