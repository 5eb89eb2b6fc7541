import { parsePolicy, parsePolicyList, toPolicyView } from './texts.js';

describe('policies', () => {
  it.each([
    ['', 'job-retention', 7 * 86_400_000],
    ['job-retention=36h\n objects-size=2G', 'objects-size', 2 ** 31],
    ['', 'alert-webhook', undefined],
    ['alert-webhook=https://u:p@chat/?a=b', 'alert-webhook', 'https://u:p@chat/?a=b'],
    ['election=raft election-voters=a,b,c', 'election-voters', ['a', 'b', 'c']],
    ['election-priority=a=5,b=-1', 'election-priority', { a: 5, b: -1 }],
    ['election-preempt=off', 'election-preempt', false],
  ] as const)('%j gives %s the value %j', (list, name, value) => {
    expect(parsePolicy(parsePolicyList(list), name)).toEqual(value);
  });

  it.each([
    ['job-retention=8760', 'with its unit'],
    ['job-retention=2w', 's, m, h or d'],
    ['objects-size=2P', 'K, M, G or T'],
    ['job-retention=0d', 'from 1m to 3650d'],
    ['job-retention=long', 'a duration'],
    ['job-retention=1d job-retention=2d', 'more than once'],
    ['election=lease retention=1d', 'entry 2 must be NAME=VALUE'],
    ['election=dice', 'bully, raft, lease'],
    ['election=raft', 'needs election-voters'],
    ['election-voters=a,b,a', 'different names'],
    ['election-voters=a;b', 'separated by commas'],
    [`election-voters=${[...'abcdefghijklmnop'].join()}`, 'at most 15'],
    ['election-priority=a', 'NODE=NUMBER'],
    ['election-priority=a=1,a=2', 'different nodes'],
    ['alert-webhook=ftp://hush', /^(?!.*hush).*a URL/],
  ])('%s is refused', (list, message) => {
    expect(() => parsePolicyList(list)).toThrow(message);
  });

  it('show whether a secret is set, but not its value', () => {
    const views = [{}, parsePolicyList('alert-webhook=http://hush')].map((texts) =>
      toPolicyView(texts, 'alert-webhook'),
    );
    expect(views.map(({ value }) => value)).toEqual(['none', '(hidden)']);
  });
});
