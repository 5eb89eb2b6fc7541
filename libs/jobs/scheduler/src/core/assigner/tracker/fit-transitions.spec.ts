import { type Fit, type FitEvent, moveFit, toStoredFit, untried } from './fit-transitions.js';

const reason = { code: 'TEST', message: 'no' };
const events: Record<string, FitEvent> = {
  reconnected: { kind: 'arrived', epoch: 'e1' },
  restarted: { kind: 'arrived', epoch: 'e2' },
  assigned: { kind: 'assigned', attempt: 'a' },
  ran: { kind: 'ran', attempt: 'a' },
  neededRemote: { kind: 'neededRemote', epoch: 'e1' },
  committedRemotely: { kind: 'committedRemotely', epoch: 'e1' },
  lackedFiles: { kind: 'blocked', cause: 'files', reason },
  refused: { kind: 'blocked', cause: 'refusal', reason },
  returned: { kind: 'returned', attempt: 'a', reason },
  lackedEnvironment: { kind: 'lackedEnvironment', reason },
  struckOut: { kind: 'struckOut', reason },
};

it.each([
  ['ran lackedEnvironment', 'unable', 'untried'],
  ['lackedEnvironment ran neededRemote', 'unable', 'untried'],
  ['lackedEnvironment reconnected', 'untried', 'untried'],
  ['ran neededRemote', 'needsRemote', 'needsRemote'],
  ['neededRemote assigned ran', 'coldRemote', 'coldRemote'],
  ['committedRemotely neededRemote reconnected', 'warmRemote', 'warmRemote'],
  ['committedRemotely restarted', 'untried', 'untried'],
  ['committedRemotely lackedFiles ran', 'paused', 'warmRemote'],
  ['committedRemotely lackedFiles reconnected', 'warmRemote', 'warmRemote'],
  ['committedRemotely lackedFiles restarted', 'untried', 'untried'],
  ['neededRemote lackedFiles assigned', 'paused', 'coldRemote'],
  ['neededRemote lackedFiles committedRemotely', 'paused', 'warmRemote'],
  ['refused neededRemote', 'refusing', 'needsRemote'],
  ['refused lackedFiles', 'paused', 'untried'],
  ['refused lackedEnvironment', 'unable', 'untried'],
  ['returned returned returned', 'paused', 'untried'],
  ['returned assigned returned assigned returned', 'refusing', 'untried'],
  ['committedRemotely lackedFiles lackedEnvironment', 'left', 'left'],
  ['committedRemotely lackedFiles struckOut', 'left', 'left'],
  ['committedRemotely struckOut restarted committedRemotely', 'left', 'left'],
])('after %s, a node is %s, and stored as %s', (names, kind, stored) => {
  const fit = names.split(' ').reduce<Fit>((before, name) => moveFit(before, events[name]!, 0), untried);
  expect({ fit: fit.kind, kind: toStoredFit(fit).kind }).toEqual({ fit: kind, kind: stored });
});
