// @tier ci
import fs from 'node:fs';
import type { FileChange, FileReply } from '@das/contracts/file-protocol';
import { flushPromises } from '@das/testing';
import { PartRecord } from '@das/local-workspaces';
import { removeStagedLeftovers } from './staging-journal.js';
import { ServedHome, ofItem } from '../testing/served-home.js';
import type { FileCall } from './file-service.js';
import { tidyManifests } from './tidy-manifests.js';
import { attemptIdleMs } from './writer.js';

let home: ServedHome;
beforeEach(async () => {
  home = new ServedHome();
  home.write({ 'p/old': 'old' });
  await home.open();
});
afterEach(() => (jest.restoreAllMocks(), home.service.close()));

type Edit = FileChange & { readonly text?: string };
type Call = Partial<FileCall>;
const file = (path: string, text = 'new', more: object = {}): Edit => ({
  kind: 'create',
  path: home.at(path),
  set: { mode: 0o644 },
  attributes: [],
  bytes: text.length,
  dataBytes: text.length,
  text,
  ...more,
});
const folder = (path: string): Edit => ({ kind: 'folder', path: home.at(path), mode: 0o755 });
const rename = (from: string, path: string): Edit => ({ kind: 'rename', from: home.at(from), path: home.at(path) });
const removal = (path: string, isFolder = false): Edit => ({ kind: 'remove', path: home.at(path), isFolder });
const free = (path: string): Edit => ({ kind: 'expect', path: home.at(path) });
const asSeen = async (path: string): Promise<Edit> => ({
  kind: 'expect',
  path: home.at(path),
  seen: await home.getVersion(path),
});
const rewrite = (path: string, text = 'new'): Edit => file(path, text, { kind: 'write', keptBytes: 0, set: {} });
const toPiece = (change: number, text: string, offset = 0) => ({
  change,
  offset,
  content: Buffer.from(text),
});
const readText = (path: string): string => fs.readFileSync(home.at(path), 'utf8');
const getOutcome = (reply: FileReply): string => (reply.answer === 'refused' ? reply.refusal.kind : reply.answer);

async function stage(changes: Edit[], call: Call = {}, step = 0): Promise<string> {
  const pieces = changes.flatMap(({ text }, index) => (text ? toPiece(index, text) : []));
  return getOutcome(await home.end({ ask: 'stage', step, changes, pieces }, call));
}
const apply = async (call: Call = {}, step = 1) => getOutcome(await home.end({ step }, call));
const send = async (changes: Edit[], call: Call = {}) => (await stage(changes, call), apply(call));

describe('a node only claims its attempt, so', () => {
  it('the attempt of another node can neither fence nor stage', async () => {
    home.findNode = async () => 'lab-3';
    const recover = await home.ask({ ask: 'recover', offset: 0 });
    expect(recover.answer).toBe('stale');
    expect(await stage([file('p/new', 'x')])).toBe('stale');
    expect(home.listAll()).toEqual(['old']);
  });

  it('an attempt that ends after its last step changes nothing', async () => {
    expect(await stage([file('p/new', 'x')])).toBe('done');
    home.findNode = async () => undefined;
    expect(await apply()).toBe('stale');
    expect(fs.existsSync(home.at('p/new'))).toBe(false);
  });

  it('a question that was sent before the last step does not count for it', async () => {
    let late!: Promise<FileReply>;
    home.findNode = async () => {
      home.findNode = async () => undefined;
      late = home.end({ changes: [folder('p/new')] });
      await flushPromises();
      return 'lab-2';
    };
    await home.ask({ ask: 'recover', offset: 0 });
    expect(await late).toEqual({ answer: 'stale' });
    expect(home.listAll()).toEqual(['old']);
  });
});

describe('the changes of a part', () => {
  it('are not staged again by a new service after their replay', async () => {
    await send([file('p/new', 'x')]);
    await home.service.close();
    await home.open();
    expect(await stage([file('p/new', 'x')])).toBe('done');
    expect(home.listAll()).toEqual(['new', 'old']);
    expect(await apply()).toBe('done');
    expect(home.listAll()).toEqual(['new', 'old']);
    const other = await home.end({ ask: 'stage', content: Buffer.from('y') });
    expect(other.answer).toBe('fenced');
    expect(await apply()).toBe('fenced');
  });

  it('appear together at the end, with their modes and times', async () => {
    home.write({ 'p/gone/a': '' });
    const tool = file('p/out/sub/tool', 'x', { set: { mode: 0o755, modifiedNs: '1500000000500000000' } });
    const changes = [folder('p/out'), folder('p/out/sub'), tool, rewrite('p/old')];
    expect(await stage([...changes, removal('p/gone/a'), removal('p/gone', true)])).toBe('done');
    expect(await home.ask({ ask: 'list', path: home.at('p'), from: 0 })).toMatchObject({ names: [{}, {}] });
    expect(readText('p/old')).toBe('old');
    expect(await apply()).toBe('done');
    expect(home.listAll()).toEqual(['old', 'out', 'out/sub', 'out/sub/tool']);
    expect(readText('p/old')).toBe('new');
    expect(fs.statSync(tool.path)).toMatchObject({ mode: 0o100755, mtimeMs: 1_500_000_000_500, nlink: 1 });
  });

  it('count once if their requests are repeated, also at the same time', async () => {
    await stage([file('p/a', 'ab', { bytes: 4, dataBytes: 4 })]);
    const more = () => home.ask({ ask: 'stage', step: 1, changes: [], pieces: [toPiece(0, 'cd', 2)] });
    await Promise.all([more(), more()]);
    expect(await Promise.all([apply({}, 2), apply({}, 2)])).toEqual(['done', 'done']);
    expect(home.listAll()).toEqual(['a', 'old']);
    expect(readText('p/a')).toBe('abcd');
  });

  it('begin again if a step is missing', async () => {
    expect(await apply()).toBe('restart');
    expect(await stage([file('p/a')])).toBe('done');
    expect(await stage([], {}, 2)).toBe('restart');
    expect(home.listAll()).toEqual(['old']);
    expect(await send([file('p/a')])).toBe('done');
  });

  it('are all dropped if one file has appeared since', async () => {
    await stage([free('p/b'), folder('p/out'), file('p/out/a'), file('p/b'), removal('p/old')]);
    home.write({ 'p/b': 'mine' });
    expect(await apply()).toBe('changed');
    expect(await apply()).toBe('changed');
    expect(home.listAll()).toEqual(['b', 'old']);
    expect(readText('p/b')).toBe('mine');
  });

  it('are all dropped if the person has edited a file', async () => {
    await stage([await asSeen('p/old'), file('p/a'), rewrite('p/old')]);
    home.write({ 'p/old': 'mine' });
    expect(await apply()).toBe('changed');
    expect(home.listAll()).toEqual(['old']);
    expect(readText('p/old')).toBe('mine');
  });

  it('delete no folder that has other content', async () => {
    home.write({ 'p/d/a': '', 'p/d/.env': '' });
    expect(await send([removal('p/d/a'), removal('p/d', true)])).toBe('changed');
    expect(home.listAll('p/d')).toEqual(['.env', 'a']);
  });

  it('share a folder with other parts, but no file', async () => {
    const parts = ['p/out/a', 'p/out/b', 'p/out/b'].map((path, at) =>
      send([free(path), folder('p/out'), file(path, `${at}`)], ofItem(at)),
    );
    expect((await Promise.all(parts)).sort()).toEqual(['changed', 'done', 'done']);
    expect(home.listAll()).toEqual(['old', 'out', 'out/a', 'out/b']);
  });
});

describe('a hostile node', () => {
  it.each(['p/.git/hooks/x', 'x', 'p/venv/lib/x.py', '.ssh/authorized_keys', 'p/id'])(
    'cannot write %s',
    async (path) => {
      home.write({
        'p/.git/hooks/a': '',
        'p/venv/pyvenv.cfg': '',
        'p/venv/lib/a': '',
        '.ssh/a': '',
        'p/id': `-----BEGIN PRIVATE KEY-----\n${'A'.repeat(64)}`,
      });
      await home.grants.remove();
      await home.open();
      const before = home.listAll();
      expect(await send([file('p/fine'), file(path)])).toBe('write');
      expect(home.listAll()).toEqual(before);
    },
  );

  it('cannot rename a credential, or a folder that contains one', async () => {
    home.write({ 'p/d/id': `-----BEGIN PRIVATE KEY-----\n${`${'A'.repeat(64)}\n`.repeat(4)}`, '.ssh/id': '' });
    const logs = [rename('p/d/id', 'p/x'), rename('p/d', 'p/x'), rename('.ssh/id', 'p/x'), rename('.ssh', 'p/x')];
    for (const [at, change] of logs.entries()) expect(await send([change], ofItem(at))).toBe('write');
    expect(home.listAll()).toEqual(['d', 'd/id', 'old']);
  });

  it('cannot write through a link, also one that appears after the check', async () => {
    home.write({ 'diary/a': '', 'p/link': '-> diary', 'p/d/a': '' });
    expect(await send([file('p/link/x')])).toBe('changed');
    await stage([file('p/d/x')], ofItem(2));
    fs.renameSync(home.at('p/d'), home.at('p/moved'));
    home.write({ 'p/d': '-> diary' });
    expect(await apply(ofItem(2))).toBe('changed');
    expect(home.listAll('diary')).toEqual(['a']);
  });

  it.each<[string, () => Edit[], string]>([
    ['more than the disk has', () => [file('p/a', '', { bytes: 2 ** 52, dataBytes: 2 ** 52 })], 'submitterDisk'],
    ['more than it has announced', () => [file('p/a', 'long', { bytes: 1 })], 'unsupported'],
    ['less than it has announced', () => [file('p/a', 'short', { bytes: 9, dataBytes: 9 })], 'unsupported'],
    ['a file of the home', () => [rename('p/old', 'old')], 'write'],
    ['a name that is too long', () => [folder('p/d'), file(`p/d/${'é'.repeat(128)}`)], 'submitterDisk'],
    ['a link to no bytes', () => [{ kind: 'symlink', path: home.at('p/s'), target: '\ud800', set: {} }], 'unsupported'],
    ['a path twice', () => [file('p/a'), folder('p/a')], 'unsupported'],
  ])('cannot return %s', async (_, createChanges, outcome) => {
    expect(await send(createChanges())).toBe(outcome);
    expect(home.listAll()).toEqual(['old']);
  });

  it.each<[string, () => Edit[][]]>([
    ['expects', () => [[free('films/b')]]],
    ['uses in a refused log', () => [[file('films/b'), file('x')]]],
    ['creates and removes', () => [[folder('films/b'), removal('films/b', true)]]],
    ['removes in a later part', () => [[file('films/b')], [removal('films/b')]]],
    ['renames in a later part', () => [[file('films/b')], [rename('films/b', 'films/c')]]],
  ])('cannot wait for a file of the person under a free name that it %s', async (_, createLogs) => {
    home.write({ 'films/a.mp4': '' });
    home.grants.append('items', ['../films/a.mp4']);
    for (const [at, log] of [[file('films/own')], ...createLogs()].entries()) await send(log, ofItem(at));
    home.write({ 'films/b': 'diary' });
    const readBoth = async () => [await home.read('films/own'), await home.read('films/b')];
    expect(await readBoth()).toEqual(['new', 'refused: read']);
    await home.service.close();
    await home.open();
    expect(await readBoth()).toEqual(['new', 'refused: read']);
  });

  it('cannot stage without end, and does not block the others afterwards', async () => {
    const long = `p/out/${'d'.repeat(3_900)}`;
    let outcome = await stage([folder('p/out')]);
    for (let step = 1; outcome === 'done' && step < 100; step += 1)
      outcome = await stage(
        Array.from({ length: 256 }, (_, at) => folder(`${long}${step}-${at}`)),
        {},
        step,
      );
    expect(outcome).toBe('unsupported');
    expect(await send([file('p/a')], ofItem(2))).toBe('done');
  });
});

describe('no staged file remains', () => {
  it.each(['writeSync', 'fsyncSync'] as const)('if the disk is full in %s', async (call) => {
    const changes = [folder('p/out'), file('p/out/a'), rewrite('p/old')];
    jest.spyOn(fs, call).mockImplementation(() => {
      throw Object.assign(new Error('no space'), { code: 'ENOSPC' });
    });
    await stage(changes);
    expect(await home.end({ step: 1 })).toMatchObject({
      refusal: { kind: 'submitterDisk', detail: 'ENOSPC' },
    });
    expect(home.listAll()).toEqual(['old']);
    expect(readText('p/old')).toBe('old');
  });

  it.each([
    ['a folder', () => folder('p/out')],
    ['a write into an existing file', () => rewrite('p/old', 'x'.repeat(3_000))],
  ])('if the disk has no room for %s', async (_, createChange) => {
    // The reserve is 50,000 bytes. The write finds room for its staged file, but not for the real one.
    const bavail = createChange().kind === 'folder' ? 51 : 54;
    jest.spyOn(fs, 'statfsSync').mockReturnValue({ bavail, blocks: 1_000, bsize: 1_000 } as never);
    expect(await send([createChange()])).toBe('submitterDisk');
    expect(home.listAll()).toEqual(['old']);
    expect(readText('p/old')).toBe('old');
  });

  it('if a flush fails while a large file arrives', async () => {
    const fail = (_: number, done: fs.NoParamCallback) => done(Object.assign(new Error('lost'), { code: 'EIO' }));
    jest.spyOn(fs, 'fdatasync').mockImplementation(fail);
    expect(await send([file('p/a', 'x'.repeat(2 ** 24))])).toBe('submitterDisk');
    expect(home.listAll()).toEqual(['old']);
  });

  it('if the node stays silent', async () => {
    await stage([file('p/a')]);
    await home.clock.advanceAsync(attemptIdleMs);
    expect(home.listAll()).toEqual(['old']);
    expect(await apply()).toBe('restart');
  });

  it.each([
    ['before', ['old']],
    ['after', ['a', 'old']],
  ])('if the service is killed just %s the record', async (moment, names) => {
    // The service runs in a process whose start time then changes.
    const { readFileSync } = fs;
    const read = (path: string, encoding: 'utf8') =>
      path === '/proc/self/stat' ? '1 (das) S' : readFileSync(path, encoding);
    jest.spyOn(fs, 'readFileSync').mockImplementation(read as typeof readFileSync);
    await home.open();
    await stage([file('p/a')]);
    jest.restoreAllMocks();
    const { adopt } = PartRecord.prototype;
    let found: string[] = [];
    jest.spyOn(PartRecord.prototype, 'adopt').mockImplementation(function (this: PartRecord, draft) {
      if (moment === 'after') adopt.call(this, draft);
      removeStagedLeftovers(home.manifests);
      found = home.listAll();
      return moment === 'after';
    });
    await apply();
    expect({ foundLength: found.length, all: home.listAll() }).toEqual({ foundLength: names.length, all: names });
    expect(fs.readdirSync(`${home.manifests.path}/replays`)).toEqual(['lock']);
  });

  it('if the service closes', async () => {
    await stage([file('p/a')]);
    await home.service.close();
    expect(await stage([file('p/b')])).toBe('restart');
    expect(home.listAll()).toEqual(['old']);
    expect(home.clock.pending).toBe(0);
    expect(fs.readdirSync(`${home.manifests.path}/staging`)).toEqual([]);
  });

  it.each([
    ['the next service', () => home.open()],
    ['the next command', () => tidyManifests(home.manifests, { cluster: 'c', findState: async () => 'open' }, 0)],
  ])('after a kill and %s, which spares living services', async (_, tidy) => {
    // This service has run in an earlier process with the same ID.
    const { readFileSync } = fs;
    const read = (path: string, encoding: 'utf8') =>
      path === '/proc/self/stat' ? '1 (das) S' : readFileSync(path, encoding);
    jest.spyOn(fs, 'readFileSync').mockImplementation(read as typeof readFileSync);
    await home.open();
    const killed = home.service;
    jest.restoreAllMocks();
    await home.open();
    const living = home.service;
    await stage([file('p/a')]);
    home.service = killed;
    await stage([file('p/b')]);
    expect(home.listAll()).toHaveLength(3);
    await tidy();
    home.service = living;
    expect(await apply()).toBe('done');
    expect(home.listAll()).toEqual(['a', 'old']);
  });
});
