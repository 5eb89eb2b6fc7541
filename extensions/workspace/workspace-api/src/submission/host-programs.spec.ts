import type { HostPrograms, Language, TokenScope } from '@das/contracts';
import { permitHostPrograms } from './host-programs.js';

const permit = (when: HostPrograms['when'], language: Language, scopes: readonly TokenScope[]) =>
  permitHostPrograms({ when, arch: 'x64' }, language, { user: 'ann', tokenId: 't', scopes });

it.each(['always', 'withoutMount'] as const)('grants %s to the command of an admin', (when) =>
  expect(permit(when, 'command', ['admin'])).toEqual({ hostPrograms: { when, arch: 'x64' }, notes: [] }),
);

it.each<[Language, TokenScope[], string]>([
  ['command', ['submit', 'operate', 'network', 'folders'], 'the scope admin'],
  ['python', ['admin'], 'only to a command'],
])('refuses the flag for %s with %j, and drops the transfer options with a note', (language, scopes, reason) => {
  expect(() => permit('always', language, scopes)).toThrow(reason);
  expect(permit('withoutMount', language, scopes)).toEqual({ notes: [expect.stringContaining(reason)] });
});
