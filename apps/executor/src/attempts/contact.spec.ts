import { Contact } from './contact.js';
import type { PartContext } from './parts/part-context.js';

function createContact(reply: object = { outcome: 'staged', isReplaced: true }) {
  const state = { nowMs: 1_000_000, connected: true };
  const askUntilReply = jest.fn(async () => ({ body: reply }));
  const contact = new Contact({ now: () => state.nowMs } as never, state as never, { askUntilReply } as never);
  const assign = (hasEffects = true) =>
    ({ assignment: {}, assignedAt: state.nowMs, mayHaveEffects: () => hasEffects }) as unknown as PartContext;
  const beat = (seconds: number): void => {
    for (let second = 0; second < seconds; second += 1) {
      state.nowMs += 1_000;
      contact.recordHeartbeat();
    }
  };
  return { state, contact, assign, beat, askUntilReply };
}

describe('an attempt with effects', () => {
  it('starts without a request while its node has contact', async () => {
    const { contact, assign, beat, askUntilReply } = createContact();
    const context = assign();
    beat(60);
    await contact.confirm(context);
    expect(askUntilReply).not.toHaveBeenCalled();
  });

  it('does not start after a stall if another attempt has replaced it, even if its assignment arrives only then', async () => {
    const { state, contact, assign, beat } = createContact();
    const earlier = assign();
    state.nowMs += 40_000;
    await expect(contact.confirm(assign())).rejects.toMatchObject({ outcome: 'staleAttempt' });
    await contact.confirm(assign(false));
    beat(60);
    await expect(contact.confirm(earlier)).rejects.toMatchObject({ outcome: 'staleAttempt' });
    await contact.confirm(assign());
  });

  it('starts after an outage when the store has confirmed it', async () => {
    const { state, contact, assign, askUntilReply } = createContact({ outcome: 'staged' });
    state.connected = false;
    await contact.confirm(assign());
    expect(askUntilReply).toHaveBeenCalledTimes(1);
  });
});
