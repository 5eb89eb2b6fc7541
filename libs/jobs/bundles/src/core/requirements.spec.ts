import { parseRequirements } from './requirements.js';

describe('requirements.txt', () => {
  it('returns names, versions, markers and hashes', () => {
    const hash = `--hash=sha256:${'0a'.repeat(32)}`;
    const text = `# all\nnumpy>=1.26, <3 # fast\r\n\nrequests[socks,use-x] ~=2.0 ; python_version >= "3.9"\nsix==1.16.0 \\\n  ${hash}\nfoo.bar_baz`;
    expect(parseRequirements(text)).toEqual([
      'numpy>=1.26, <3',
      'requests[socks,use-x] ~=2.0 ; python_version >= "3.9"',
      `six==1.16.0    ${hash}`,
      'foo.bar_baz',
    ]);
  });

  it.each([
    '-r other.txt',
    '--index-url http://x',
    '-e .',
    './local',
    '/etc/passwd',
    'git+https://x/y',
    'x @ file:///etc',
    'https://x/y.whl',
    'x --config-settings=a',
    '..',
    'x; y --find-links /',
    '${HOME}',
    'a b/c',
    'x; os_name=="none"\rfile:%2Fother',
    'x; os_name=="none"\fother',
    'x\u2028>1',
    'x; os_name=="posix" -f ..',
    'x; "secret" in "${PIP_INDEX_URL}"',
    `x${'1'.repeat(1_000)}`,
  ])('rejects %s', (line) => {
    expect(() => parseRequirements(line)).toThrow('an unsupported line');
  });

  it.each([
    ['versions without commas', `a ${'>1 '.repeat(300)}(`],
    ['spaces', `a${' '.repeat(990)}(`],
    ['comments that end at a line separator', `${' #'.repeat(900_000)}\u2028(`],
  ])('is parsed in linear time: %s', (_, text) => {
    try {
      parseRequirements(text);
    } catch (error) {
      expect(error).toMatchObject({ name: 'InvalidBundleError' });
    }
  });

  it('has at most 2,000 lines of 1,000 characters', () => {
    expect(parseRequirements('a\n'.repeat(2_000))).toHaveLength(2_000);
    expect(() => parseRequirements('a\n'.repeat(2_001))).toThrow('too long');
    expect(() => parseRequirements('#'.repeat(2_000_001))).toThrow('too long');
  });
});
