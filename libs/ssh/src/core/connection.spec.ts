import { type ConnectionEvent, type ConnectionStep, stepConnection } from './connection.js';
import { waitForLinkMs } from './host-rules.js';
import { Obstacle, type ObstacleKind } from './obstacles.js';

const loggedIn: ConnectionEvent = { kind: 'loggedIn' };
const preparing: ConnectionEvent = { kind: 'progressed', state: 'preparing', step: 'sending das' };
const ready: ConnectionEvent = { kind: 'ready', slots: 2, warnings: ['old'] };
const ended = (kind: ObstacleKind): ConnectionEvent => ({ kind: 'ended', obstacle: new Obstacle(kind, kind) });
const repeat = <T>(times: number, ...events: T[]): T[] => Array.from({ length: times }, () => events).flat();

/** Returns the last step. A number lets this time pass (ms). */
function run(...events: (ConnectionEvent | number)[]): ConnectionStep {
  let [step, now]: [ConnectionStep, number] = [{ connection: { kinds: [] } }, 0];
  for (const event of events)
    if (typeof event === 'number') now += event;
    else step = stepConnection(step.connection, event, now);
  return step;
}

describe('a connection', () => {
  it('shows the steps of its first try, and then the slots and warnings of the node', () => {
    expect(run(loggedIn, preparing).shown).toEqual({ state: 'preparing', step: 'sending das', warnings: [] });
    expect(run(loggedIn, preparing, ready).shown).toEqual({ state: 'ready', slots: 2, warnings: ['old'] });
  });

  it('fails at once if the host has never been reached', () => {
    const { shown, pauseMs } = run(ended('network'));
    expect([shown?.state, shown?.obstacle?.kind, pauseMs]).toEqual(['failed', 'network', undefined]);
  });

  it('shows no outage while a busy host delays the first login', () => {
    const { shown, pauseMs } = run(ended('busy'));
    expect([shown, pauseMs]).toEqual([undefined, 1_500]);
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
