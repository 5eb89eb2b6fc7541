import fs from 'node:fs';
import type { FileChange, FileReply } from '@das/contracts';
import { ServedHome, ofItem } from '../testing/served-home.js';
import type { FileCall } from './file-service.js';
import { tidyProofs } from './tidy-proofs.js';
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
  kind: 'file',
  path: home.at(path),
  mode: 0o644,
  bytes: text.length,
  text,
  ...more,
});
const folder = (path: string, mode = 0o755): Edit => ({ kind: 'folder', path: home.at(path), mode });
const asSeen = async (path: string) => ({ path: home.at(path), seen: await home.getVersion(path) });
const removal = async (path: string): Promise<Edit> => ({ kind: 'removal', ...(await asSeen(path)) });
const toPiece = (path: string, text: string) => ({ path, content: Buffer.from(text).toString('base64') });
const readText = (path: string): string => fs.readFileSync(home.at(path), 'utf8');
const getOutcome = (reply: FileReply): string => (reply.answer === 'refused' ? reply.refusal.kind : reply.answer);

async function stage(changes: Edit[], call: Call = {}, step = 0): Promise<string> {
  const pieces = changes.flatMap(({ path, text }) => (text === undefined ? [] : toPiece(path, text)));
  if (step === 0) await home.ask({ ask: 'save', offset: 0, content: 'eA==' }, call);
  return getOutcome(await home.ask({ ask: 'stage', step, changes, pieces }, call));
}
const apply = async (call: Call = {}, steps = 1) =>
  getOutcome(await home.ask({ ask: 'apply', steps, resultBytes: 1 }, call));
const send = async (changes: Edit[], call: Call = {}) => (await stage(changes, call), apply(call));

describe('the changes of a part', () => {
  it('appear together at apply, with their modes and times', async () => {
    home.write({ 'p/gone/a': '' });
    const tool = file('p/out/sub/tool', 'x', { mode: 0o755, modifiedNs: '1500000000500000000' });
    const changes = [folder('p/out', 0o555), folder('p/out/sub'), tool, file('p/old', 'new', await asSeen('p/old'))];
    expect(await stage([...changes, await removal('p/gone/a'), await removal('p/gone')])).toBe('done');
    expect(await home.ask({ ask: 'list', path: home.at('p'), from: 0 })).toMatchObject({
      names: [{ name: 'gone' }, { name: 'old' }],
    });
    expect(readText('p/old')).toBe('old');
    expect(await apply()).toBe('done');
    expect([home.listAll(), readText('p/old')]).toEqual([['old', 'out', 'out/sub', 'out/sub/tool'], 'new']);
    expect(fs.statSync(tool.path)).toMatchObject({ mode: 0o100755, mtimeMs: 1_500_000_000_500, nlink: 1 });
    expect(fs.statSync(home.at('p/out')).mode).toBe(0o40555);
    fs.chmodSync(home.at('p/out'), 0o755);
  });

  it('count once if their requests are repeated, also at the same time', async () => {
    await stage([file('p/a', 'ab', { bytes: 4 })]);
    const more = () => home.ask({ ask: 'stage', step: 1, changes: [], pieces: [toPiece(home.at('p/a'), 'cd')] });
    await Promise.all([more(), more()]);
    expect(await Promise.all([apply({}, 2), apply({}, 2)])).toEqual(['done', 'done']);
    expect([home.listAll(), readText('p/a')]).toEqual([['a', 'old'], 'abcd']);
  });

  it('begin again if a step is missing', async () => {
    expect([await apply(), await stage([file('p/a')]), await stage([], {}, 2)]).toEqual(['restart', 'done', 'restart']);
    expect(home.listAll()).toEqual(['old']);
    expect(await send([file('p/a')])).toBe('done');
  });

  it('are all dropped if one file has appeared meanwhile', async () => {
    await stage([folder('p/out'), file('p/out/a'), file('p/b'), await removal('p/old')]);
    home.write({ 'p/b': 'mine' });
    expect([await apply(), await apply()]).toEqual(['changed', 'changed']);
    expect([home.listAll(), readText('p/b')]).toEqual([['b', 'old'], 'mine']);
  });

  it('delete no folder that has other content', async () => {
    home.write({ 'p/d/a': '', 'p/d/.env': '' });
    expect(await send([await removal('p/d/a'), await removal('p/d')])).toBe('changed');
    expect(home.listAll('p/d')).toEqual(['.env', 'a']);
  });

  it('share a folder with other parts, but no file', async () => {
    const parts = ['a', 'b', 'b'].map((name, at) =>
      send([folder('p/out'), file(`p/out/${name}`, `${at}`)], ofItem(at)),
    );
    expect((await Promise.all(parts)).sort()).toEqual(['done', 'done', 'shared']);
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
      const before = home.listAll();
      expect(await send([file('p/fine'), file(path)])).toBe('write');
      expect(home.listAll()).toEqual(before);
    },
  );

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
    ['more than the disk has', () => [file('p/a', '', { bytes: 2 ** 52 })], 'submitterDisk'],
    ['more than it has announced', () => [file('p/a', 'long', { bytes: 1 })], 'unsupported'],
    ['less than it has announced', () => [file('p/a', 'short', { bytes: 9 })], 'unsupported'],
    ['a path twice', () => [file('p/a'), folder('p/a')], 'unsupported'],
  ])('cannot return %s', async (_, createChanges, outcome) => {
    expect(await send(createChanges())).toBe(outcome);
    expect(home.listAll()).toEqual(['old']);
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
    expect([outcome, await send([file('p/a')], ofItem(2))]).toEqual(['unsupported', 'done']);
  });
});

describe('no staged file remains', () => {
  it.each(['writeFileSync', 'fchmodSync', 'linkSync'] as const)('if the disk is full in %s', async (call) => {
    const changes = [folder('p/out'), file('p/out/a'), file('p/old', 'new', await asSeen('p/old'))];
    jest.spyOn(fs, call).mockImplementation(() => {
      throw Object.assign(new Error('no space'), { code: 'ENOSPC' });
    });
    await stage(changes);
    expect(await home.ask({ ask: 'apply', steps: 1, resultBytes: 1 })).toMatchObject({
      refusal: { kind: 'submitterDisk', detail: 'ENOSPC' },
    });
    expect([home.listAll(), readText('p/old')]).toEqual([['old'], 'old']);
  });

  it('if the node stays silent', async () => {
    await stage([file('p/a')]);
    await home.clock.advanceAsync(attemptIdleMs);
    expect([home.listAll(), await apply()]).toEqual([['old'], 'restart']);
  });

  it('if the service closes', async () => {
    await stage([file('p/a')]);
    await home.service.close();
    expect([await stage([file('p/b')]), home.listAll(), home.clock.pending]).toEqual(['restart', ['old'], 0]);
    expect(fs.readdirSync(`${home.proofs.path}/staging`)).toEqual([]);
  });

  it.each([
    ['the next service', () => home.open()],
    ['the next command', () => tidyProofs(home.proofs, { cluster: 'c', findState: async () => 'open' }, 0)],
  ])('after a kill and %s, which spares living services', async (_, tidy) => {
    // This service has run in an earlier process with the same ID.
    const { readFileSync } = fs;
    const read = (path: string, encoding: 'utf8') =>
      path === '/proc/self/stat' ? '1 (das) S' : readFileSync(path, encoding);
    jest.spyOn(fs, 'readFileSync').mockImplementation(read as typeof readFileSync);
    const killed = home.service;
    await home.stat('p');
    jest.restoreAllMocks();
    await home.open();
    const living = home.service;
    await stage([file('p/a')]);
    home.service = killed;
    await stage([file('p/b')]);
    expect(home.listAll()).toHaveLength(3);
    await tidy();
    home.service = living;
    expect([await apply(), home.listAll()]).toEqual(['done', ['a', 'old']]);
  });
});
