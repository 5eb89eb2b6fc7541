import { selectWorkerFlags, selectWorkerOptions } from './node-flags.js';

describe('the flags of a worker', () => {
  const kept = ['-r', './agent.cjs', '--import=tsx', '--conditions', 'test', '--enable-source-maps', '--expose_gc'];

  it.each([
    [['-e', 'start("--x")']],
    [['-p', '1']],
    [['--input-type=module']],
    [['--inspect']],
    [['--inspect_brk=0.0.0.0:9229']],
    [['--inspect-port', '9230']],
    [['--env-file', '.env']],
    [['--env-file-if-exists=.env']],
    [['--watch-path', 'src', '--watch']],
    [['--test', '--test-reporter', 'spec']],
    [['--permission', '--allow-fs-read=*']],
  ])('are those of the program without %j', (own) => {
    expect(selectWorkerFlags([...own, ...kept, ...own])).toEqual(kept);
  });

  it('keep their quotes in NODE_OPTIONS', () => {
    const options = '--inspect-port 9230  --require "/a --inspect/\\"b.js" "--inspect=1" --no-warnings';
    expect(selectWorkerOptions(options)).toBe('--require "/a --inspect/\\"b.js" --no-warnings');
    expect(selectWorkerOptions('')).toBe('');
  });
});
