// @tier ci
import { readdirSync, rmSync } from 'node:fs';
import { fileMessageBytes } from '@das/contracts/file-protocol';
import { PartRecord, toWorkspaceId } from '@das/local-workspaces';
import { ServedHome, ofItem } from '../testing/served-home.js';
import { ReturnedParts, endManifest } from './returned-parts.js';

let home: ServedHome;
let returns: ReturnedParts;
beforeEach(async () => {
  home = new ServedHome();
  await home.open();
  returns = new ReturnedParts(home.manifest, home.manifests);
});
afterEach(() => (jest.restoreAllMocks(), home.service.close()));

const toAttempt = (attempt: number) => ofItem(4, attempt).attempt;
const send = async (ask: 'stage' | 'end', text: string, step = 0, call: object = ofItem(4)) =>
  (await home.end({ ask, step, content: Buffer.from(text) }, call)).answer;
const getId = (): string => toWorkspaceId(home.manifest.key);
const takeOver = async (attempt: number) => (await returns.takeOver(toAttempt(attempt)))?.results.toString();
const recover = (item: number, attempt: number, offset = 0) =>
  home.ask({ ask: 'recover', offset }, ofItem(item, attempt));

it('gives the recorded results to every later attempt, and to a second run of the same one', async () => {
  await send('end', 'a\nb', 0, ofItem(4, 2));
  expect(await takeOver(2)).toBe('a\nb');
  expect(await takeOver(3)).toBe('a\nb');
  expect(await takeOver(9)).toBe('a\nb');
  expect(await send('end', 'c', 0, ofItem(4, 2))).toBe('fenced');
});

it.each([
  ['a later attempt has begun locally', () => takeOver(2)],
  ['a later attempt has begun remotely', () => recover(4, 2)],
  ['the same attempt has begun again locally', () => takeOver(1)],
  ['the same attempt has begun again remotely', () => home.begin({}, ofItem(4))],
  ['the job has ended', () => endManifest(home.manifests, getId())],
  ['the manifest is erased, and the drafts are not yet', () => home.manifests.end(getId())],
])('makes no record after %s', async (_, fence) => {
  await send('stage', 'a');
  await fence();
  expect(await send('end', 'b', 1)).not.toBe('done');
  expect(await returns.records.list()).toEqual([]);
});

it('makes no record if the end of the job deletes the draft at the last moment', async () => {
  const { adopt } = PartRecord.prototype;
  jest.spyOn(PartRecord.prototype, 'adopt').mockImplementation(function (this: PartRecord, draft) {
    rmSync(draft.path);
    return adopt.call(this, draft);
  });
  expect(await send('end', 'a')).toBe('fenced');
  expect(readdirSync(home.manifests.replays)).toEqual(['lock']);
});

it.each<[string, () => unknown, number]>([
  ['is not the first', () => undefined, 2],
  ['is fenced', () => takeOver(2), 1],
  ['is about to get its record', () => void send('end', 'a'), 1],
])('makes an attempt recover if it %s', async (_, prepare, attempt) => {
  await prepare();
  expect(await home.begin({}, ofItem(4, attempt))).toMatchObject({ mustRecover: true });
});

it('lets neither the begin nor the results of another node reach a draft', async () => {
  const hostile = { ...ofItem(4), node: 'hostile' };
  await send('stage', 'a');
  await home.begin({}, hostile);
  await send('stage', '\n{"batches":["forged"]}', 0, hostile);
  await send('end', 'b', 1);
  await send('stage', '\n{"batches":["forged"]}', 1, hostile);
  expect(await returns.records.get(toAttempt(1)).read()).toMatchObject({
    results: Buffer.from('ab'),
    plan: { batches: [] },
  });
});

it('lets exactly one of the record and the tombstone win', async () => {
  for (let item = 0; item < 30; item += 1) {
    const ending = send('end', 'a', 0, ofItem(item));
    for (let turn = 0; turn < 3 * item; turn += 1) await returns.records.get(toAttempt(9)).readOutcome();
    const found = await returns.records.takeOver(ofItem(item, 2).attempt, true);
    expect(await ending).toBe(found ? 'done' : 'fenced');
  }
});

it('sends a record to a remote node in pages, with its failure', async () => {
  for (let run = 0; run < 2; run += 1) {
    expect(await send('stage', 'x'.repeat(fileMessageBytes))).toBe('done');
    expect(await send('end', 'y', 1)).toBe('done');
  }
  await returns.records.get(toAttempt(1)).markFailed('a is half written');
  const last = { content: Buffer.from('y'), resultBytes: fileMessageBytes + 1, failure: 'a is half written' };
  expect(await recover(4, 2, fileMessageBytes)).toMatchObject(last);
});

it('deletes a record only if its own node reports the commit', async () => {
  await send('end', 'a');
  await home.begin({ committed: [toAttempt(1)] }, { node: 'hostile' });
  expect(await takeOver(2)).toBe('a');
  await home.begin({ committed: [toAttempt(1)] });
  expect(readdirSync(returns.records.places.folder)).toEqual([]);
});

it('limits the tombstones of all parts together, even if the cluster confirms each attempt', async () => {
  await send('end', 'a');
  const replies = [await recover(4, 2 ** 50), await recover(4, 100_000), await recover(5, 3), await recover(6, 1)];
  expect(replies.map(({ answer }) => answer)).toEqual(['refused', 'recover', 'refused', 'done']);
});
