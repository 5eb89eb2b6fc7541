import { addFileHint } from './file-hint.js';

const shown = [{ as: '/home/me/in', isWritable: false }];
const missing = (path: string): string => `FileNotFoundError: [Errno 2] No such file or directory: '${path}'`;
const findHint = (message: string, text = ''): string | undefined =>
  addFileHint({ message, traceback: text }, { text, shown, own: '/tmp', code: '/code' }).hint;

describe('the hint for a path', () => {
  it.each([
    [missing('data/a.csv'), '', '--include data/a.csv'],
    ["Error: ENOENT: no such file or directory, open '/code/a.csv'", '', '--include a.csv'],
    ["OSError: [Errno 30] Read-only file system: 'data/new'", '', 'write to a path that is not among them'],
    [missing('out/a'), 'open("out/a", "w")', 'create the folder out first; --output-dir DIR returns the files'],
    ['bash: line 1: out/0: No such file or directory', 'echo > out/{}', 'returns the files'],
    ['sort: open failed: out/0: No such file or directory', 'sort -o out/{} a', 'returns the files'],
    ['cat: data/0: No such file or directory', 'cat data/{} > out/{}', '--include data/0'],
    [missing('./me/in/a'), '', 'use the full path: /home/me/in/a'],
    ['bash: line 1: in/0: No such file or directory', 'echo > in/{}', 'use the full path: /home/me/in/0'],
    [missing('/srv/my data/a.csv'), '', "--read '/srv/my data'"],
    [missing('/srv/data'), 'os.listdir(folder)', '--read /srv/data'],
    [missing('/home/me/a.csv'), '', '--read /home/me/a.csv'],
    [missing('/tmp/a.csv'), 'open("/tmp/a.csv")', '--read /tmp/a.csv'],
    [missing('/tmp/data/a.csv'), 'open(expanduser("~/data/a.csv"))', '--read ~/data'],
    [missing('/tmp/.das-home/data/a.csv'), '', '--read ~/data'],
    [missing('/srv/out/a'), 'open(path, "w")', '--write /srv/out'],
    ["OSError: [Errno 30] Read-only file system: '/srv'", 'os.makedirs("/srv/out")', '--write /srv/out'],
    ["OSError: [Errno 30] Read-only file system: '/home/me/in/a'", '', '--write /home/me/in'],
    ["exit code 2: ls: cannot access '/srv/in/a': Permission denied", '', '--read /srv/in'],
    ['exit code 1: bash: line 1: /srv/out/0: No such file or directory', 'echo > /srv/out/{}', '--write /srv/out'],
    ['exit code 1: cat: /srv/in/0: No such file or directory', 'cat /srv/in/{} > /srv/out/{}', '--read /srv/in'],
    [
      'exit code 1: bash: line 1: /srv/my out/a 0: No such file or directory',
      'echo > "/srv/my out/a {}"',
      "--write '/srv/my out'",
    ],
    [`exit code 1: wc: "my data/it's": No such file or directory`, '', String.raw`--include 'my data/it'\''s'`],
    ['exit code 2: sh: 1: cannot create /srv/my out/a: Directory nonexistent', '', "--write '/srv/my out'"],
    [missing('/home/me/in/a'), '', 'does not exist there on the node'],
    [missing('/tmp/.das-home/in/a'), '', 'does not exist there on the node'],
    ["PermissionError: [Errno 13] Permission denied: '/home/me/in/a'", '', 'chmod -R o+rX /home/me/in'],
  ])('after %s in `%s` ends with %s', (message, text, end) =>
    expect(findHint(message, text)?.slice(-end.length)).toBe(end),
  );

  it('names all columns with such files if the path is a field of the item', () => {
    const failure = { message: missing('a_1.fq'), itemText: '{"id":"a","r1":"a_1.fq","r2":"a_2.fq","bam":"a.bam"}' };
    const { hint } = addFileHint(failure, { text: '', shown, own: '/tmp', fileColumns: ['bam'] });
    expect(hint).toMatch(/--file-columns bam,r1,r2$/);
  });

  it.each([
    [missing('/tmp/tmpa1b2/a'), ''],
    [missing('/proc/cpuinfo'), ''],
    ['ValueError: /srv/a', ''],
  ])('is omitted after %s in `%s`', (message, text) => expect(findHint(message, text)).toBeUndefined());
});
