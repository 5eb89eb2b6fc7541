// @tier ci
// The requests of a test arrive in one turn, so their parts wait for the same group.
import { chmodSync, closeSync, openSync, readFileSync, readdirSync, rmSync, truncateSync } from 'node:fs';
import type { FileChange } from '@das/contracts/file-protocol';
import type { ReplayPlan } from '@das/local-workspaces';
import { crashReplay } from '../testing/crash-replay.js';
import { ServedHome, ofItem } from '../testing/served-home.js';
import { Helper, HelperEndedError } from './helper.js';
import { ReturnedParts } from './returned-parts.js';

let home: ServedHome;
let items: number;
/** The number of plans in each request for a replay. */
let groups: number[];
let beforeReplay: (plans: ReplayPlan[], helper: Helper) => unknown;

beforeEach(async () => {
  home = new ServedHome();
  items = 0;
  groups = [];
  beforeReplay = () => undefined;
  home.write({ 'p/old': 'old' });
  await home.open();
  const { ask } = Helper.prototype;
  jest.spyOn(Helper.prototype, 'ask').mockImplementation(async function (this: Helper, kind, request) {
    if ('plans' in request) {
      groups.push(request.plans.length);
      await beforeReplay([...request.plans], this);
    }
    return ask.call(this, kind, request);
  });
});
afterEach(() => (jest.restoreAllMocks(), home.service.close()));

const at = (name: string): string => home.at(`p/${name}`);
const written = (name: string) => ({ path: at(name), set: {}, bytes: 1, dataBytes: 1 });
const create = (name: string): FileChange[] => [
  { kind: 'expect', path: at(name) },
  { kind: 'create', ...written(name), attributes: [] },
];
const append = (name: string): FileChange[] => [{ kind: 'append', ...written(name), newMode: 0o644 }];
const readAll = () => Object.fromEntries(home.listAll().map((name) => [name, readFileSync(at(name), 'utf8')]));

/** Each part writes its index into its files. */
function endTogether(...logs: FileChange[][]): Promise<string[]> {
  return Promise.all(
    logs.map(async (changes, index) => {
      const content = Buffer.from(`${index}`);
      const pieces = changes.flatMap((one, change) => ('dataBytes' in one ? { change, offset: 0, content } : []));
      const reply = await home.end({ changes, pieces }, ofItem(items++));
      if (reply.answer === 'refused') return reply.refusal.kind;
      return reply.answer === 'done' && reply.failure !== undefined ? 'failed' : reply.answer;
    }),
  );
}

it('commits parts in one group after one question, although each creates their folder', async () => {
  const logs = ['a', 'b', 'c'].map((name): FileChange[] => [
    { kind: 'folder', path: at('d'), mode: 0o755 },
    ...create(`d/${name}`),
  ]);
  expect(await endTogether(...logs)).toEqual(['done', 'done', 'done']);
  expect({ questions: home.questions, groups, all: home.listAll('p/d') }).toEqual({
    questions: [3],
    groups: [3],
    all: ['a', 'b', 'c'],
  });
});

it('checks a part again after one that uses its names', async () => {
  const outcomes = await endTogether(create('a'), create('a'), append('old'), append('old'));
  expect({ outcomes, groups }).toEqual({ outcomes: ['done', 'changed', 'done', 'done'], groups: [2, 1] });
  expect(readAll()).toEqual({ a: '0', old: 'old23' });
});

describe('the other parts of a group succeed if one', () => {
  async function expectAlone(log: FileChange[], outcome: string): Promise<void> {
    expect(await endTogether(create('a'), log, create('c'))).toEqual(['done', outcome, 'done']);
    expect(readAll()).toMatchObject({ a: '0', c: '2', old: 'old' });
    if (outcome !== 'failed') {
      expect(home.listAll()).toEqual(['a', 'c', 'old']);
      expect(readdirSync(home.manifests.replays)).toEqual(['lock']);
    }
  }

  it('has ended', async () => {
    home.findNode = async ({ part }) => (part === 'map:1-2' ? undefined : 'lab-2');
    await expectAlone(create('b'), 'stale');
  });

  it('cannot be sealed', () =>
    expectAlone([{ kind: 'create', ...written('b'), attributes: [{ name: 'user.\ud800' }] }], 'submitterDisk'));

  it('rewrites an open file', async () => {
    const held = openSync(at('old'), 'r');
    await expectAlone([{ kind: 'write', ...written('old'), keptBytes: 0 }], 'shared').finally(() => closeSync(held));
  });

  it('fails in its replay', async () => {
    beforeReplay = () => home.write({ 'p/b': 'mine' });
    await expectAlone(create('b'), 'failed');
    const returned = await new ReturnedParts(home.manifest, home.manifests).takeOver(ofItem(1, 2).attempt);
    expect({ failure: returned?.failure, b: readAll()['b'] }).toEqual({
      failure: expect.stringContaining('only 0 of their 1'),
      b: 'mine',
    });
  });

  it('kills each helper', async () => {
    beforeReplay = async (plans, helper) => {
      if (!JSON.stringify(plans).includes(at('b'))) return;
      await helper.close();
      throw new HelperEndedError();
    };
    await expectAlone(create('b'), 'failed');
  });
});

it('lets another process complete each part once, after a crash at each call of a group', async () => {
  let calls = 0;
  for (let hasCrashed = true; hasCrashed; calls += 1) {
    let found: unknown;
    beforeReplay = async (plans, helper) => {
      beforeReplay = () => undefined;
      await helper.close();
      hasCrashed = crashReplay(plans, calls);
      await new ReturnedParts(home.manifest, home.manifests).completeAll();
      found = readAll();
    };
    const outcomes = await endTogether(create('a'), append('log'));
    const expected = { a: '0', log: '1', old: 'old' };
    expect({ outcomes, found, all: readAll() }).toEqual({ outcomes: ['done', 'done'], found: expected, all: expected });
    for (const name of ['a', 'log']) rmSync(at(name));
  }
  expect(calls).toBeGreaterThan(8);
});

it('resumes a replay whose first mark a power cut has lost', async () => {
  beforeReplay = async (plans, helper) => {
    await helper.close();
    crashReplay(plans, 1);
    truncateSync(plans[0]!.progress);
  };
  expect(await endTogether(create('a'))).toEqual(['done']);
  expect(readAll()).toEqual({ a: '0', old: 'old' });
});

it('does not report an append as made if its staged file was deleted before the replay began', async () => {
  beforeReplay = async (_, helper) => {
    await helper.close();
    for (const name of readdirSync(at('')).filter((one) => one !== 'old')) rmSync(at(name));
  };
  expect(await endTogether(append('old'))).toEqual(['failed']);
  expect(readAll()).toEqual({ old: 'old' });
});

it('does not take a first replay for complete if its file of progress is lost', async () => {
  beforeReplay = (plans) => rmSync(plans[0]!.progress);
  expect(await endTogether(create('a'), create('b'))).toEqual(['failed', 'done']);
});

describe.each(['create', 'write'] as const)('a part that replaces a file without reading it, with %s', (kind) => {
  /** Looks at the file now, and gives the new content a time of this many seconds since 2065. */
  async function replace(seconds = 0): Promise<FileChange[]> {
    const { version: seen, bytes, modifiedNs } = (await home.stat('p/old')).entry!;
    const content = { ...written('old'), set: { modifiedNs: `${3_000_000_000 + seconds}000000000` } };
    return [
      { kind: 'expect', path: at('old'), seen, yields: { old: { bytes, modifiedNs } } },
      kind === 'create' ? { kind, ...content, attributes: [] } : { kind, ...content, keptBytes: 0 },
    ];
  }

  it.each(['check', 'replay'])('leaves an edit that precedes its %s, and makes its other changes', async (moment) => {
    const log = [...(await replace()), ...create('other')];
    const edit = () => home.write({ 'p/old': 'edited' });
    if (moment === 'check') edit();
    else beforeReplay = edit;
    expect(await endTogether(log)).toEqual(['done']);
    expect(readAll()).toEqual({ old: 'edited', other: '0' });
  });

  it.each([
    [[1, 2], '1'],
    [[2, 1], '0'],
  ])('wins against another part if it has written later: %j', async (times, old) => {
    expect(await endTogether(...(await Promise.all(times.map(replace))))).toEqual(['done', 'done']);
    expect(readAll()).toEqual({ old });
  });

  it('is refused if the file has changed, but still has its old content', async () => {
    const log = await replace();
    // The time of the last change has a coarse clock.
    while ((await home.getVersion('p/old')) === (log[0] as { seen: string }).seen) chmodSync(at('old'), 0o664);
    expect(await endTogether(log)).toEqual(['changed']);
  });
});
