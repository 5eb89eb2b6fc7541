import { type Primary, choosePrimary, parseHosts, parseDatabaseName, hostsMax } from './database-hosts.js';

describe('a database URL', () => {
  it('names one server', () => {
    expect(parseHosts('postgres://das:s%40@db.example/das')).toEqual([
      { url: 'postgres://das:s%40@db.example/das', where: 'db.example:5432' },
    ]);
  });
  it('names several servers, which share the login, the database and the options', () => {
    expect(parseHosts('postgresql://das:x@one:1,two,[::1]:3/das?sslmode=require')).toEqual([
      { url: 'postgresql://das:x@one:1/das?sslmode=require', where: 'one:1' },
      { url: 'postgresql://das:x@two/das?sslmode=require', where: 'two:5432' },
      { url: 'postgresql://das:x@[::1]:3/das?sslmode=require', where: '[::1]:3' },
    ]);
  });
  it('names the directory of a Unix socket, but only for one server', () => {
    const url = 'postgres://das:x@/das?host=/run/postgresql';
    expect(parseHosts(url)).toEqual([{ url, where: '/run/postgresql' }]);
  });
  it.each([
    'postgres://das:x@/das',
    'postgres://das:x@,/das?host=/run',
    'postgres://das:x@/das?host=one',
    'postgres://das:x@one,,two/das',
    'http://one/das',
    'postgres://das:hu/sh@one/das',
    'postgres://das:hu?sh@one/das',
    'postgres://das:h@u#sh@one/das',
  ])('is rejected: %p', (url) => {
    expect(() => parseHosts(url)).toThrow(/host:port separated by commas/);
  });
  it(`is rejected with more than ${hostsMax} servers`, () => {
    const many = Array.from({ length: hostsMax + 1 }, (_, index) => `h${index}`).join(',');
    expect(() => parseHosts(`postgres://${many}/das`)).toThrow(RangeError);
  });
  it('does not take a part of a password with @ for the server', () => {
    expect(parseHosts('postgres://das:hu@sh@one/das')).toMatchObject([{ where: 'one:5432' }]);
    expect(parseHosts('postgres://one?password=hu@sh')).toMatchObject([{ where: 'one:5432' }]);
  });
  it('names the database', () => expect(parseDatabaseName('postgres://a:b@one,two:3/das?x=/y')).toBe('das'));
});

describe('the primary', () => {
  const hosts = parseHosts('postgres://one,two/das');
  type Probe = readonly [server: 0 | 1, timeline?: number];

  // oxfmt-ignore
  it.each<[string, Probe[], string | undefined]>([
    ['is unknown while no server accepts writes', [[0], [1]], undefined],
    ['stays while it does not reply and no other server accepts writes', [[0, 1], [0], [1]], 'one:5432'],
    ['changes to a higher timeline, even if the old primary still replies', [[0, 1], [1, 2], [0, 1]], 'two:5432'],
    ['does not return to a lower timeline, even if the new primary does not reply', [[1, 2], [1], [0, 1]], 'two:5432'],
    ['keeps its address while it replies there', [[0, 1], [1, 1]], 'one:5432'],
    ['changes to another address of the same timeline if it does not reply', [[0, 1], [0], [1, 1]], 'two:5432'],
  ])('%s', (_, probes, where) => {
    let primary: Primary | undefined;
    for (const [server, timeline] of probes) primary = choosePrimary(primary, hosts[server]!, timeline);
    expect(primary?.host.where).toBe(where);
  });
});
