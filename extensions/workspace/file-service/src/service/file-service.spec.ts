import process from 'node:process';
import { fileExtentBytes } from '@das/contracts/file-protocol';
import { ServedHome } from '../testing/served-home.js';

let home: ServedHome;
beforeEach(() => {
  home = new ServedHome();
});

const request = { ask: 'describe', arch: process.arch } as const;
const variables = { LANG: 'de_DE', DAS_TOKEN: 'stays', API_KEY: 'travels', TOKEN: 'travels' };

it('describes the job, and reports each node once', async () => {
  await home.open({ variables, grants: { include: [], variables: ['TOKEN'] } });
  await home.ask(request);
  const reply = await home.ask(request);
  if (reply.answer !== 'describe') throw new Error(JSON.stringify(reply));
  const { settings } = reply;
  expect(settings).toMatchObject({ folder: home.at('p'), uid: process.getuid?.(), secrets: ['TOKEN'] });
  expect(settings.variables).toEqual({ HOME: home.path, LANG: 'de_DE', API_KEY: 'travels', TOKEN: 'travels' });
  expect(home.events).toEqual([{ node: 'lab-2', workFolders: [home.at('p')] }]);
});

it('sends only the named and the basic variables of a client with the option env, but protects the places that the others name', async () => {
  home.write({ 'p/cluster.yaml': 'a' });
  await home.open({
    variables: { ...variables, NODE_ENV: 'test', NODE_AUTH_TOKEN: 'stays', KUBECONFIG: home.at('p/cluster.yaml') },
    grants: { include: [], variables: ['TOKEN'], hasOnlyNamedVariables: true },
  });
  const sent = { HOME: home.path, LANG: 'de_DE', NODE_ENV: 'test', TOKEN: 'travels' };
  expect(await home.ask(request)).toHaveProperty('settings.variables', sent);
  expect(await home.read('p/cluster.yaml')).toBe('refused: read');
});

it('keeps the file to which an environment file is a link, unless --include names the link', async () => {
  home.write({ 'p/settings/local': 'A=1', 'p/conf/a.env': '-> p/settings/local' });
  await home.open();
  expect(await home.read('p/settings/local')).toBe('refused: read');
  await home.open({ grants: { include: [home.at('p/conf/a.env')], variables: [] } });
  expect(await home.read('p/settings/local')).toBe('A=1');
});

it('refuses a node with another processor', async () => {
  await home.open();
  expect(await home.ask({ ...request, arch: 'vax' })).toMatchObject({ refusal: { kind: 'unsupported' } });
});

it.each([
  ['cat {} > {}$DAS_SLOTS', 'uses $DAS_SLOTS, which other machines get only if you export it under another name'],
  ['printenv DISPLAY', 'uses $DISPLAY, which other machines get only with --env DISPLAY'],
  ['echo ${DAS_TOKEN}', 'uses $DAS_TOKEN, and a token of the cluster never leaves your machine'],
  ['echo $DAS_NODE $DAS_EXT $DISPLAY_NAME $SSH_TTY', undefined],
])('refuses a node only if the command names a withheld variable: %s', async (shellText, detail) => {
  const all = { DAS_SLOTS: '2', DISPLAY: ':0', DAS_TOKEN: home.token, DAS_NODE: 'n', DAS_EXT: '.up' };
  await home.open({ shellText, variables: all });
  expect(await home.ask(request)).toMatchObject(detail ? { refusal: { detail } } : { answer: 'describe' });
});

it('announces a node that skips describe', async () => {
  await home.open();
  await home.stat('p');
  await home.end({ step: 1 }, { node: 'lab-3' });
  expect(home.events.map(({ node }) => node)).toEqual(['lab-2', 'lab-3']);
});

it('refuses a node if a variable has a token, even if --env names it', async () => {
  const ofUser = `das_abcdefghij_${'s'.repeat(43)}`;
  for (const [name, value] of Object.entries({ A: home.token, URL: `nats://${ofUser}@lab` })) {
    await home.open({ variables: { [name]: value }, grants: { include: [], variables: ['A'] } });
    expect(await home.ask(request)).toMatchObject({ refusal: { detail: expect.stringContaining(`has $${name},`) } });
  }
});

it('refuses a node if a variable needs a decision, and sends no omitted one', async () => {
  await home.open({ variables: { KEY: 'k' }, grants: { include: [], variables: [], kept: ['KEY'] } });
  expect(await home.ask(request)).toMatchObject({ refusal: { detail: expect.stringContaining('variables KEY,') } });
  await home.open({ variables: { KEY: 'k' }, grants: { include: [], variables: [], omitted: ['KEY'] } });
  expect(await home.ask(request)).toHaveProperty('settings.variables', { HOME: home.path });
});

it('brings a part those small inputs that it could read, and asks the cluster nothing', async () => {
  const most = Buffer.alloc(fileExtentBytes - 1);
  const key = `-----BEGIN PRIVATE KEY-----\n${'A'.repeat(64)}`;
  const files = { diary: 'a', 'p/link': '-> diary', 'p/key': key, 'p/large': most, 'p/small': 'a', 'p/other': 'a' };
  home.write(files);
  await home.open();
  const paths = Object.keys(files).map((name) => home.at(name));
  const reply = await home.begin({ paths, inputs: paths.slice(0, -1), folders: ['/proc/1', home.at('p')] });
  await home.service.close();
  const extents = [{ path: home.at('p/small'), content: Buffer.from('a') }];
  expect(reply).toMatchObject({ extents, plainFolders: [home.at('p')], mustRecover: false });
  expect({ questions: home.questions, reads: home.grants.listReads() }).toEqual({
    questions: [],
    reads: { 'lab-2': [home.at('p')] },
  });
});
