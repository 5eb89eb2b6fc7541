import { appendFileSync, closeSync, openSync, readdirSync } from 'node:fs';
import { fileMessageBytes } from '@das/contracts';
import { toWorkspaceId } from '../proofs/proof-folder.js';
import { ServedHome, ofItem } from '../testing/served-home.js';
import { Returns, endProof } from './returns.js';

let home: ServedHome;
let returns: Returns;
beforeEach(async () => {
  home = new ServedHome();
  await home.open();
  returns = new Returns(home.proof, home.proofs);
});
afterEach(() => home.service.close());

const toAttempt = (attempt: number) => ofItem(4, attempt).attempt;
const save = (text: string, offset = 0, attempt = 1) =>
  returns.save(toAttempt(attempt), { ask: 'save', offset, content: Buffer.from(text) });
const getId = (): string => toWorkspaceId(home.proof.key);

/** Makes the decision of the file service, for a part whose replay ends at once. */
async function record(attempt = 1, failure?: string): Promise<boolean> {
  const one = returns.records.get(toAttempt(attempt));
  const isRecorded = await one.record({ steps: [] });
  if (isRecorded) await one.finish(failure);
  return isRecorded;
}
const takeOver = async (attempt: number) => (await returns.takeOver(toAttempt(attempt)))?.results.toString();

it('gives the recorded results to every later attempt, and to a second run of the same one', async () => {
  await save('a\nb', 0, 2);
  await record(2);
  expect([await takeOver(2), await takeOver(3), await takeOver(9)]).toEqual(['a\nb', 'a\nb', 'a\nb']);
  expect(await save('c', 0, 2)).toEqual({ answer: 'fenced' });
});

it.each([
  ['a later attempt has begun', () => takeOver(2)],
  ['the same attempt has begun again', () => takeOver(1)],
  ['the job has ended', () => endProof(home.proofs, getId())],
  ['the proof is erased, and the drafts are not yet', () => home.proofs.end(getId())],
])('makes no record after %s', async (_, fence) => {
  await save('a');
  await fence();
  expect([await record(), await returns.records.list()]).toEqual([false, []]);
});

it('refuses a fenced attempt, even if it sends its results again', async () => {
  await takeOver(2);
  const apply = await returns.findReply(toAttempt(1), { ask: 'apply', steps: 1, resultBytes: 1 });
  expect([await save('a'), apply]).toEqual([{ answer: 'fenced' }, { answer: 'fenced' }]);
});

it('lets exactly one of the record and the fence win', async () => {
  for (let item = 0; item < 50; item += 1) {
    const one = returns.records.get(ofItem(item).attempt);
    await one.save(0, Buffer.from('a'));
    const delay = async () => {
      for (let turn = 0; turn < item; turn += 1) await one.readOutcome();
    };
    const fencing = delay().then(() => returns.records.takeOver(ofItem(item, 2).attempt));
    expect(await one.record(null)).toBe((await fencing) !== undefined);
  }
});

it('keeps the plan of a record if a late request adds a forged one to the results', async () => {
  await save('a');
  const one = returns.records.get(toAttempt(1));
  // The request has passed its checks, and has opened the draft.
  const late = openSync(`${one.path}.draft`, 'a');
  await record();
  appendFileSync(late, '\n{"steps":["forged"]}');
  closeSync(late);
  expect(await one.read()).toEqual({ results: Buffer.from('a'), plan: { steps: [] } });
});

it('counts a repeated piece of results once, and begins again after a gap', async () => {
  const answers = [await save('ab'), await save('cd', 2), await save('cd', 2), await save('x', 9)];
  expect(answers.map(({ answer }) => answer)).toEqual(['done', 'done', 'done', 'restart']);
  const apply = (resultBytes: number) => returns.findReply(toAttempt(1), { ask: 'apply', steps: 1, resultBytes });
  expect([await apply(5), await apply(4)]).toEqual([{ answer: 'restart' }, undefined]);
});

it('sends a record to a copy in pages, with its failure, and deletes it after the commit', async () => {
  await home.ask({ ask: 'save', offset: 0, content: Buffer.alloc(fileMessageBytes) }, ofItem(4));
  await save('y', fileMessageBytes);
  await record(1, 'a is half written');
  const recover = (offset: number, committed = [toAttempt(7)]) =>
    home.ask({ ask: 'recover', offset, committed }, ofItem(4, 2));
  const last = { content: Buffer.from('y'), resultBytes: fileMessageBytes + 1, failure: 'a is half written' };
  expect(await recover(fileMessageBytes)).toMatchObject(last);
  await home.ask({ ask: 'recover', offset: 0, committed: [toAttempt(1)] }, ofItem(5));
  expect(readdirSync(`${home.proofs.getJournals(getId()).path}/returned`)).toEqual([]);
});

it('keeps a record that another node reports as committed', async () => {
  await home.ask({ ask: 'save', offset: 0, content: Buffer.from('a') }, ofItem(4));
  await record();
  await home.ask({ ask: 'recover', offset: 0, committed: [toAttempt(1)] }, { ...ofItem(5), node: 'hostile' });
  expect(await takeOver(2)).toBe('a');
});

it('limits the fences of all parts together, even if the cluster confirms each attempt', async () => {
  await save('a');
  await record();
  const recover = (item: number, attempt: number) =>
    home.ask({ ask: 'recover', offset: 0, committed: [] }, ofItem(item, attempt));
  const replies = [await recover(4, 2 ** 50), await recover(4, 100_000), await recover(5, 3), await recover(6, 1)];
  expect(replies.map(({ answer }) => answer)).toEqual(['refused', 'recover', 'refused', 'done']);
});
