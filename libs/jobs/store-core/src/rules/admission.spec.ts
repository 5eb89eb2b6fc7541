import { parseNodeId } from '@das/kernel';
import { type AdmissionFacts, decideAdmission } from './admission.js';

const node = { name: parseNodeId('far'), natsKey: 'U1' };
const invitation = { id: 'a', role: 'worker', usesLeft: 1, expiresAt: 10_000_000, isRevoked: false } as const;
const holder = { ...node, role: 'worker' } as const;
const earlier = { name: 'far', invitation: 'a', joinedAt: 0, isRemoved: false };
const used = { ...invitation, usesLeft: 0 };
const decide = (facts: Partial<AdmissionFacts>, now = 1) =>
  decideAdmission(node, { invitation, holder: undefined, earlier: undefined, ...facts }, now).isRepeated;

describe('decideAdmission', () => {
  it('admits a new node, and a known node with a new invitation', () => {
    expect(decide({})).toBe(false);
    expect(decide({ holder, earlier: { ...earlier, invitation: 'b' } })).toBe(false);
  });

  it('accepts a repetition for 10 minutes', () => {
    expect(decide({ invitation: used, holder, earlier }, 600_000)).toBe(true);
    expect(() => decide({ invitation: used, holder, earlier }, 600_001)).toThrow('used up');
  });

  it.each<[string, Partial<AdmissionFacts>]>([
    ['does not know', { invitation: undefined, holder }],
    ['was revoked', { invitation: { ...invitation, isRevoked: true }, holder, earlier }],
    ['has expired', { invitation: { ...invitation, expiresAt: 1 } }],
    ['used up', { invitation: used }],
    ['removed node far', { earlier: { ...earlier, isRemoved: true } }],
    ['already has a node far', { holder: { ...holder, natsKey: 'U2' } }],
    ['already has a node far', { holder: { ...holder, role: 'control' }, earlier }],
    ['already has a node other', { earlier: { ...earlier, name: 'other' } }],
  ])('refuses with "%s"', (reason, facts) => expect(() => decide(facts)).toThrow(reason));
});
