import { SystemClock } from '@das/platform/basics';
import { FakeClock } from '@das/testing';
import { LateReplays } from './late-replays.js';
import { toWorkspaceId, ClientWatch } from '@das/local-workspaces';
import { ServedHome, ofItem } from '../testing/served-home.js';
import { findLateReplay } from './find-late-replay.js';
import { Helper } from './helper.js';
import { ReturnedParts, endManifest } from './returned-parts.js';

const clock = new SystemClock();
let home: ServedHome;
beforeEach(async () => {
  home = new ServedHome();
  await home.open();
});
afterEach(() => {
  jest.restoreAllMocks();
  return home.service.close();
});

const find = (since: number, folder = 'p') => findLateReplay(home.manifests, clock, home.at(folder), since);

function createFile() {
  const path = home.at('p/new');
  const change = { kind: 'create' as const, path, set: {}, bytes: 0, dataBytes: 0, attributes: [] };
  return home.end({ changes: [{ kind: 'expect', path }, change] }, ofItem(0));
}

/** Runs `act` when a part has its record, but its client has died before the replay. */
async function runAfterCrash(act: () => Promise<unknown>): Promise<unknown> {
  const { ask } = Helper.prototype;
  let acting: Promise<unknown> | undefined;
  jest.spyOn(ClientWatch.prototype, 'observe').mockResolvedValue('gone');
  const spy = jest.spyOn(Helper.prototype, 'ask').mockImplementation(async function (this: Helper, kind, request) {
    if (kind === 'replay') {
      spy.mockRestore();
      acting = this.close().then(act);
      await acting;
    }
    return ask.call(this, kind, request);
  });
  await createFile();
  return acting;
}

it.each<[string, () => unknown]>([
  ['the caller', () => undefined],
  ['the supervisor', () => endManifest(home.manifests, toWorkspaceId(home.manifest.key))],
  ['a node', () => new ReturnedParts(home.manifest, home.manifests).takeOver(ofItem(0, 2).attempt)],
])('finds a replay that %s completes, but neither for a later start nor for another folder', async (_, complete) => {
  const startedAt = clock.now();
  const found = await runAfterCrash(async () => {
    await complete();
    return [await find(startedAt), home.listAll(), await find(clock.now()), await find(startedAt, 'other')];
  });
  expect(found).toMatchObject([{ folder: home.at('p') }, expect.arrayContaining(['new']), undefined, undefined]);
});

it('ignores the replays of a running job', async () => {
  await createFile();
  expect(home.listAll()).toEqual(['new']);
  expect(await find(0)).toBeUndefined();
});

it('finds a replay without an end only once, also from a folder above its changes', async () => {
  const fake = new FakeClock();
  const log = new LateReplays(home.manifests, fake);
  const plan = { progress: '', batches: [[{ kind: 'folder', path: '/data/a/b', mode: 0 }]] } as const;
  const findTwice = async () => [await log.find('/data', fake.now()), await log.find('/data', fake.now())];
  expect(await log.run(home.manifest, plan, findTwice)).toMatchObject([{ changed: ['/data/a'] }, undefined]);
});
