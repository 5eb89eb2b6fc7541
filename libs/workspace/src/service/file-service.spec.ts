import process from 'node:process';
import type { Proof } from '../core/proof.js';
import { ServedHome } from '../testing/served-home.js';
import { createSettingsKey } from './sealing.js';

let home: ServedHome;
beforeEach(() => void (home = new ServedHome()));

const key = createSettingsKey();
const request = { ask: 'describe', publicKey: key.publicKey, arch: process.arch } as const;
const variables = { LANG: 'de_DE', API_KEY: 'stays', TOKEN: 'travels' };

it('encrypts the settings for the node that asks, and reports each node once', async () => {
  await home.open({ variables, grants: { include: [], variables: ['TOKEN'] } });
  await home.ask(request);
  const reply = await home.ask(request);
  if (reply.answer !== 'describe') throw new Error(JSON.stringify(reply));
  const settings = key.open(reply);
  expect(settings).toMatchObject({ folder: home.at('p'), uid: process.getuid?.(), secrets: ['TOKEN'] });
  expect(settings.variables).toEqual({ HOME: home.path, LANG: 'de_DE', TOKEN: 'travels' });
  expect(() => createSettingsKey().open(reply)).toThrow('meant for another node');
  expect(home.events).toEqual([{ node: 'lab-2', workFolders: [home.at('p')], secretVariables: ['API_KEY'] }]);
});

it.each([[{ arch: 'vax' }], [{ publicKey: 'AAAA' }]])('refuses a node with %j', async (changes) => {
  await home.open();
  expect(await home.ask({ ...request, ...changes })).toMatchObject({ refusal: { kind: 'unsupported' } });
  expect(home.events).toEqual([]);
});

it.each<[string, () => Partial<Proof>, string]>([
  ['script', () => ({ codeFolder: home.at('p') }), 'API_KEY'],
  ['shell text', () => ({ resumable: { variables: '', submittedAt: 0, shellText: 'echo $API_KEY' } }), 'API_KEY'],
  ['parameter', () => ({ params: { url: 'http://localhost:80' } }), 'localhost'],
])('keeps a job on this machine if its %s needs it', async (_, createChanges, detail) => {
  home.write({ 'p/a.py': 'os.environ["API_KEY"]' });
  await home.open({ variables, ...createChanges() });
  expect(await home.ask(request)).toEqual({ answer: 'refused', refusal: { kind: 'named', detail } });
});
