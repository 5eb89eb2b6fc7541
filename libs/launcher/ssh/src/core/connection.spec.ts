import { type ConnectionEvent, type ConnectionStep, planReconnection, stepConnection } from './connection.js';
import { waitForLinkMs } from './host-rules.js';
import { Obstacle, type ObstacleKind } from './obstacles.js';

const loggedIn: ConnectionEvent = { kind: 'loggedIn' };
const preparing: ConnectionEvent = { kind: 'progressed', state: 'preparing', step: 'sending das' };
const ready: ConnectionEvent = { kind: 'ready', offer: { slots: 2 } };
const ended = (kind: ObstacleKind): ConnectionEvent => ({ kind: 'ended', obstacle: new Obstacle(kind, kind) });
const repeat = <T>(times: number, ...events: T[]): T[] => Array.from({ length: times }, () => events).flat();

/** Returns the last step. A number lets this time pass (ms). */
function run(...events: (ConnectionEvent | number)[]): ConnectionStep {
  let step: ConnectionStep = { connection: { kinds: [] } };
  let now: number = 0;
  for (const event of events)
    if (typeof event === 'number') now += event;
    else step = stepConnection(step.connection, event, now);
  return step;
}

describe('a connection', () => {
  it('shows the steps of its first try, and then the slots of the node', () => {
    expect(run(loggedIn, preparing).shown).toEqual({ state: 'preparing', step: 'sending das' });
    expect(run(loggedIn, preparing, ready).shown).toEqual({ state: 'ready', slots: 2 });
  });

  it('fails at once if the host has never been reached', () => {
    const { shown, pauseMs } = run(ended('network'));
    expect({ state: shown?.state, kind: shown?.obstacle?.kind, pauseMs }).toEqual({
      state: 'failed',
      kind: 'network',
      pauseMs: undefined,
    });
  });

  it('shows no outage while a busy host delays the first login', () => {
    const { shown, pauseMs } = run(ended('busy'));
    expect({ shown, pauseMs }).toEqual({ shown: undefined, pauseMs: 1_500 });
    expect(run(ended('busy'), loggedIn, preparing).shown?.state).toBe('preparing');
  });

  it('stays lost, with the cause, until the node is ready again', () => {
    const outage = [loggedIn, ready, ended('network'), loggedIn];
    expect(run(...outage, preparing).shown).toMatchObject({ state: 'lost', obstacle: { kind: 'network' } });
    expect(run(...outage, ready).shown?.state).toBe('ready');
    expect(run(...outage, ready).connection.outage).toBeUndefined();
  });

  it('gives up on a host that drops each short link, but not after steady ones', () => {
    const drop = (afterMs: number) => [loggedIn, ready, afterMs, ended('dropped')];
    expect(run(...repeat(5, ...drop(10_000))).shown?.state).toBe('lost');
    expect(run(...repeat(6, ...drop(10_000))).shown?.state).toBe('failed');
    expect(run(...repeat(6, ...drop(10_001))).pauseMs).toBe(250);
  });

  it('counts an outage from the end of the last ready link, and not from a later login', () => {
    const outage = [loggedIn, ready, 2 * waitForLinkMs.busy, ended('network'), waitForLinkMs.busy, loggedIn];
    expect(run(...outage, ended('network')).shown?.state).toBe('lost');
    expect(run(...outage, 1, ended('network')).shown?.state).toBe('failed');
  });
});

describe('a login', () => {
  const planAfter = (length: number, kind: ObstacleKind, lostForMs: number | undefined) =>
    planReconnection({ kinds: Array.from({ length }, () => kind), lostForMs });

  it('is repeated a few times if sshd is busy', () => {
    expect([1, 2, 3, 4].map((count) => planAfter(count, 'busy', undefined))).toEqual([1_500, 3_000, 6_000, undefined]);
    expect(planAfter(5, 'busy', 0)).toBe(4_000);
    expect(planAfter(6, 'busy', 0)).toBeUndefined();
  });

  it('is repeated by the supervisor after a lost connection, and only while the node waits', () => {
    expect([1, 2, 50].map((count) => planAfter(count, 'network', 0))).toEqual([250, 500, 10_000]);
    expect(planAfter(5, 'dropped', 0)).toBe(4_000);
    expect(planAfter(6, 'dropped', 0)).toBeUndefined();
    expect(planAfter(1, 'refused', 0)).toBeUndefined();
    expect(planAfter(1, 'network', undefined)).toBeUndefined();
    expect(planAfter(1, 'network', waitForLinkMs.busy + 1)).toBeUndefined();
  });
});
