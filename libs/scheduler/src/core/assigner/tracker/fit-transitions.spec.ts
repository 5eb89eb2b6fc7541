import { type Fit, type FitEvent, moveFit, toStoredFit, untried } from './fit-transitions.js';

const reason = { code: 'TEST', message: 'no' };
const events: Record<string, FitEvent> = {
  reconnected: { kind: 'arrived', epoch: 'e1' },
  restarted: { kind: 'arrived', epoch: 'e2' },
  assigned: { kind: 'assigned', attempt: 'a' },
  ran: { kind: 'ran', attempt: 'a' },
  neededCopy: { kind: 'neededCopy', epoch: 'e1' },
  committedCopy: { kind: 'committedCopy', epoch: 'e1' },
  lackedFiles: { kind: 'blocked', cause: 'files', reason },
  refused: { kind: 'blocked', cause: 'refusal', reason },
  returned: { kind: 'returned', attempt: 'a', reason },
  lackedWorkspace: { kind: 'lackedWorkspace', reason },
  struckOut: { kind: 'struckOut', reason },
};

it.each([
  ['ran lackedWorkspace', 'unable', 'untried'],
  ['lackedWorkspace ran neededCopy', 'unable', 'untried'],
  ['lackedWorkspace reconnected', 'untried', 'untried'],
  ['ran neededCopy', 'needsCopy', 'needsCopy'],
  ['neededCopy assigned ran', 'coldCopy', 'coldCopy'],
  ['committedCopy neededCopy reconnected', 'warmCopy', 'warmCopy'],
  ['committedCopy restarted', 'untried', 'untried'],
  ['committedCopy lackedFiles ran', 'paused', 'warmCopy'],
  ['committedCopy lackedFiles reconnected', 'warmCopy', 'warmCopy'],
  ['committedCopy lackedFiles restarted', 'untried', 'untried'],
  ['neededCopy lackedFiles assigned', 'paused', 'coldCopy'],
  ['neededCopy lackedFiles committedCopy', 'paused', 'warmCopy'],
  ['refused neededCopy', 'refusing', 'needsCopy'],
  ['refused lackedFiles', 'paused', 'untried'],
  ['refused lackedWorkspace', 'unable', 'untried'],
  ['returned returned returned', 'paused', 'untried'],
  ['returned assigned returned assigned returned', 'refusing', 'untried'],
  ['committedCopy lackedFiles lackedWorkspace', 'left', 'left'],
  ['committedCopy lackedFiles struckOut', 'left', 'left'],
  ['committedCopy struckOut restarted committedCopy', 'left', 'left'],
])('after %s, a node is %s, and stored as %s', (names, kind, stored) => {
  const fit = names.split(' ').reduce<Fit>((before, name) => moveFit(before, events[name]!, 0), untried);
  expect({ fit: fit.kind, kind: toStoredFit(fit).kind }).toEqual({ fit: kind, kind: stored });
});
