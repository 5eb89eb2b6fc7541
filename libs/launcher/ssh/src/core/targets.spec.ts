import { chooseName, parseLogin, parseTargets, splitLoginFile, splitLogins, targetsMax } from './targets.js';

const parse = (text: string) => parseTargets(splitLogins(text), '-S');

describe('a list of hosts', () => {
  it.each([
    ['lab1', ['ssh'], 'lab1'],
    ['bob@lab2.example.org:2222', ['ssh', '-p', '2222'], 'bob@lab2.example.org'],
    ['bob@corp.example@lab', ['ssh'], 'bob@corp.example@lab'],
    ['bob@[fe80::1%eth0]:22', ['ssh', '-p', '22'], 'bob@fe80::1%eth0'],
    ['2001:db8::1', ['ssh'], '2001:db8::1'],
    ['/usr/bin/ssh -J a,,b -i key lab', ['/usr/bin/ssh', '-J', 'a,b', '-i', 'key'], 'lab'],
  ])('has the syntax of GNU parallel: %s', (login, command, destination) => {
    expect(parse(`8/${login}`).targets).toMatchObject([{ command, destination, slots: 8 }]);
  });

  it('names the own machine with a colon, and each host once', () => {
    expect(parse('a, 2/a\n0/:,b')).toMatchObject({ targets: [{ slots: 2 }, { slots: undefined }], ownSlots: 0 });
    expect(parse(':')).toEqual({ targets: [], ownSlots: undefined, listsOwn: true });
    expect(parse('a').listsOwn).toBeUndefined();
  });

  it('can have comments in a file', () => {
    expect(splitLoginFile('# all\n\n4/a  # big\r\nb\n')).toEqual(['4/a', 'b']);
  });

  it.each(['2/:', '8/ ssh -4 -p 22 -lbob -i ~/.ssh/lab -J ann@gate:22 lab'])('can have %s in a file', (line) =>
    expect(splitLoginFile(line)).toEqual([line]),
  );

  it.each([
    './ssh lab',
    'a,4//tmp/ssh lab',
    'ssh -oProxyCommand=./x lab',
    'ssh -p 22 -F config lab',
    'ssh -4I ./library.so lab',
    'ssh -E .bashrc lab',
    'ssh -J -Fconfig lab',
    'ssh -J a;./x lab',
    'ssh other ./x lab',
  ])('cannot have %s in a file, which could come from a stranger', (line) =>
    expect(() => splitLoginFile(line)).toThrow('a file of hosts cannot'),
  );

  it.each([
    '-oProxyCommand=x',
    'bob@-oX',
    '-l@host',
    'a;b',
    '$(x)',
    'a`x`',
    'a|b',
    '0/a',
    '99999999/a',
    '2/',
    '@group/a',
  ])('never lets %s become an option, shell text or a host without slots', (text) =>
    expect(() => parse(text)).toThrow(expect.objectContaining({ name: 'UsageError' })),
  );

  it.each(['lab1 lab2', "ssh -o 'A b' lab"])('refuses %s, which only a shell could run', (text) => {
    expect(() => parse(text)).toThrow('needs a shell');
  });

  it('does not repeat a password', () => {
    expect(() => parse('bob:secret@lab')).toThrow(/^a host is given with a password$/);
  });

  it('has a limit', () => {
    expect(() => parse(Array.from({ length: targetsMax + 1 }, (_, at) => `h${at}`).join())).toThrow('too many');
  });
});

it('names a node after its host', () => {
  const name = (login: string, ...taken: string[]) => chooseName(parseLogin(login, ''), (one) => taken.includes(one));
  expect(name('bob@m2:22')).toBe('m2');
  expect(name('10.0.0.2')).toBe('10-0-0-2');
  expect(name('eve@m2', 'm2')).toBe('eve-m2');
  expect(name('m2', 'm2', 'm2-2')).toBe('m2-3');
});
