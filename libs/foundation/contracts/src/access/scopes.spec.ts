import { type ApiOperation, api } from '../index.js';
import { type TokenScope, hasScope, tokenScopes } from './scopes.js';

const operations = Object.entries<ApiOperation>(api);

it.each<[TokenScope, string]>([
  ['read', 'read'],
  ['submit', 'read submit'],
  ['network', 'network'],
  ['folders', 'folders'],
  ['operate', 'read submit network operate'],
  ['admin', 'read submit network folders operate admin metrics'],
  ['metrics', 'metrics'],
  ['join', 'join'],
])('lets the scope %s grant exactly: %s', (given, granted) => {
  expect(tokenScopes.filter((needed) => hasScope([given], needed)).join(' ')).toBe(granted);
});

it.each([
  ['open', 'getAsset getCa getPage isLive isReady joinNode joinServer listMissingServices renewNode signIn'],
  ['operate', 'drainNode resumeNode'],
  [
    'admin',
    'changeGossipKeys checkCluster createToken getNodeLog inviteNode listGossipKeys listTokens removeNode reportHost revokeToken setPolicy',
  ],
])('gives the scope %s to the reviewed operations', (scope, names) => {
  const found = operations.filter(([, operation]) => operation.scope === scope).map(([name]) => name);
  expect(found.sort()).toEqual(names.split(' '));
});

it('lets the scope read change nothing but its own session', () => {
  const changing = operations.filter(([, { scope, http = 'GET ' }]) => scope === 'read' && !http.startsWith('GET '));
  // `waitForJobs` only reads. Its IDs are too many for a URL.
  expect(changing.map(([name]) => name).sort()).toEqual(['createTicket', 'signOut', 'waitForJobs']);
});
