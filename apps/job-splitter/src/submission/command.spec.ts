import type { Functions } from '@das/contracts';
import { createJobName } from './command.js';
import { parseSubmission } from './parse-submission.js';
import { planJob } from './plan-job.js';

const items = { items: [1] };
const shell = (text: string, more: object = {}) => ({ code: { language: 'command', text }, input: items, ...more });
const nothing: Functions = { split: false, map: false, combine: false, reduce: false, gather: false, main: false };

describe('a submission of a command', () => {
  it('runs in a shell with one line for each item by default', () => {
    const { command } = parseSubmission(shell('wc -c'));
    expect(command).toEqual({ run: 'shell', words: [], perItem: false, items: 'text', results: 'text' });
  });

  it('is the map of a job with items, or runs once without items', () => {
    const planned = planJob(parseSubmission(shell('wc -c')), nothing, 1);
    expect(planned).toMatchObject({ functions: { map: true, main: false }, input: { kind: 'blocks' } });
    const once = planJob(parseSubmission({ command: { words: ['df', '-h'], once: true } }), nothing, 1);
    expect(once).toMatchObject({
      functions: { map: false, main: true },
      input: { kind: 'none' },
      options: { retries: 0 },
    });
  });

  it('has the line ends that a Unix script requires', () => {
    const text = '#!/bin/sh\r\nwc -l\r\n';
    expect(parseSubmission(shell(text, { command: { run: 'file' } })).code.text).toBe('#!/bin/sh\nwc -l\n');
    expect(parseSubmission(shell('a\r\nb\n')).code.text).toBe('a\r\nb\n');
  });

  it('has its arguments as the code text if it has no other text', () => {
    const { code } = parseSubmission(shell('', { command: { run: 'words', words: ['wc', '-c'] } }));
    expect(code.text).toBe('wc -c');
    expect(createJobName(code)).toBe('wc -c');
    expect(createJobName({ ...code, text: 'x'.repeat(99) })).toBe(`${'x'.repeat(60)}…`);
    expect(createJobName({ ...code, filename: 'count.sh' })).toBe('count.sh');
  });

  it.each([
    ['/usr/bin/gcc -c {}', 'gcc'],
    ['set -o pipefail; zcat {} | wc -l', 'zcat'],
    ['# small; fast\nmkdir -p out 2>&1 && A="b c" N=$(nproc --all) "$HOME"/bin/fit {}', 'fit'],
    ['while read x; do curl $x; done', 'curl'],
    ['{}', 'command'],
  ])('is named after the program in %j', (text, name) =>
    expect(createJobName({ ...parseSubmission(shell(text)).code, filename: 'command' })).toBe(name),
  );

  it.each([
    ['no text', shell(' '), 'code.text'],
    ['no program', shell('', { command: { run: 'words' } }), 'command.words'],
    ['words for a shell', shell('wc', { command: { words: ['-c'] } }), 'command.words'],
    ['NUL', shell('wc \0'), 'code.text'],
    ['NUL in a word', shell('', { command: { run: 'words', words: ['\0'] } }), 'code.text'],
    ['a shell text that no argument holds', shell(`: ${'x'.repeat(131_072)}`), 'code.text'],
    ['items to run for', { ...shell('wc', { command: { perItem: true } }), input: undefined }, 'input'],
    ['no items', { ...shell('date'), input: undefined }, 'input'],
    ['items for a command that runs once', shell('wc', { command: { once: true } }), 'input'],
    ['a command that is a script', { ...shell('x'), code: { text: 'x' }, command: {} }, 'command'],
    ['another way to run', shell('wc', { command: { run: 'fast' } }), 'command.run'],
  ])('is rejected: %s', (_, value, field) => {
    expect(() => parseSubmission(value)).toThrow(
      expect.objectContaining({ details: expect.objectContaining({ field }) }),
    );
  });
});
