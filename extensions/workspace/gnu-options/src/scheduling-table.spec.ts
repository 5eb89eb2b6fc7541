import { findGnuOption, translateGnuOptions } from './gnu-options.js';

function translate(text: string): string {
  const [flag = '', value = ''] = text.split(' ');
  return translateGnuOptions([{ option: findGnuOption(flag)!, flag, value }]).flags.join(' ');
}

describe('a GNU option of scheduling', () => {
  it.each([
    ['--halt 0', ''],
    ['--halt 1', '--halt=soon,fail=1'],
    ['--halt 20%', '--halt=soon,fail=20%'],
    ['--halt now,fail,3', '--halt=now,fail=3'],
    ['--timeout 1.5', '--timeout=1500ms'],
    ['--timeout 1h2m3', '--timeout=3723000ms'],
    ['--retries 1', '--set=retries=0'],
    ['--delay 0', ''],
    ['--delay .2', '--rate=18000/h'],
    ['--delay 7', '--rate=514/h'],
    ['--delay 0.001', '--rate=1000/s'],
  ])('%s becomes %j', (option, flags) => expect(translate(option)).toBe(flags));

  it.each([
    '--halt now,success=1',
    '--halt soon,done=3',
    '--halt -1',
    '--timeout 200%',
    '--retries 0',
    '--delay 1auto',
    '--delay 2h',
  ])('%s is refused', (option) => expect(() => translate(option)).toThrow(option.split(' ')[1]));
});

it.each(['--onall', '--nonall'])('%s is refused with the programs that reach each host', (flag) =>
  expect(() => translate(flag)).toThrow(
    expect.objectContaining({ details: { hint: expect.stringMatching(/ssh, pdsh or GNU parallel/) } }),
  ),
);
