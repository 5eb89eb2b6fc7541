import { chooseSlots, mayLogIn, planConnection } from './host-rules.js';

const unnamed = { isNamed: false, saves: false, canAsk: false };
const named = { ...unnamed, isNamed: true };

describe('a login', () => {
  it('is repeated after a refusal only if the person names the host', () => {
    expect(mayLogIn('refused', { ...unnamed, canAsk: true })).toBe(false);
    expect(mayLogIn('refused', named)).toBe(true);
    expect([mayLogIn(undefined, unnamed), mayLogIn('network', unnamed), mayLogIn('unfit', unnamed)]).not.toContain(
      false,
    );
  });

  it('that has a prompt waits for a command that can ask', () => {
    expect(mayLogIn('needsLogin', unnamed)).toBe(false);
    expect(mayLogIn('needsLogin', { ...unnamed, canAsk: true })).toBe(true);
  });
});

describe('the slots of a node', () => {
  const running = { planned: 4, running: 4, saved: undefined, isSaved: false };

  it('rise for a job that needs more, and stay for a job that needs fewer', () => {
    expect([8, 2].map((slots) => chooseSlots(running, { ...named, slots }))).toEqual([8, 4]);
    expect(chooseSlots({ ...running, running: undefined }, { ...named, slots: 2 })).toBe(2);
  });

  it('return to the saved number or to the cores, except for a job that continues', () => {
    expect(chooseSlots(running, named)).toBeUndefined();
    expect(chooseSlots({ ...running, saved: 3, isSaved: true }, unnamed)).toBe(3);
    expect(chooseSlots(running, unnamed)).toBe(4);
  });

  it('follow `das node add`', () => {
    expect(chooseSlots(running, { ...named, saves: true, slots: 2 })).toBe(2);
  });
});

it.each([
  ['off', undefined, false, 'start'],
  ['failed', 'network', false, 'start'],
  ['failed', 'refused', true, 'keep'],
  ['ready', undefined, false, 'keep'],
  ['ready', undefined, true, 'startIfIdle'],
  ['preparing', undefined, true, 'start'],
  ['lost', 'network', false, 'keep'],
  ['lost', 'network', true, 'refuse'],
] as const)('plans for a host that is %s (obstacle: %s, other plan: %s): %s', (state, obstacle, hasOtherPlan, plan) => {
  expect(planConnection({ state, obstacle, hasOtherPlan }, { isNamed: false, saves: false, canAsk: true })).toBe(plan);
});
