import { type ServerMember, limits } from '@das/contracts';

/** A member of etcd. Its name is empty until it has started once. A learner has no vote. */
export interface EtcdMember extends ServerMember {
  readonly id: string;
  readonly isLearner: boolean;
}

/** The next thing that a server machine does to become a full member. */
export type MemberStep =
  { readonly kind: 'add' | 'start' | 'wait' | 'removed' | 'full' } | { readonly kind: 'promote'; readonly id: string };

/**
 * Returns the next step of the machine `self`. `hasData`: its etcd has run before. The step depends only on the members of etcd, so it can be
 * repeated after a crash.
 * With two votes, the loss of either machine would stop the cluster. So the second machine stays a learner until the third one arrives.
 */
export function planMemberStep(members: readonly EtcdMember[], self: ServerMember, hasData: boolean): MemberStep {
  const own = members.find(({ address, name }) => address === self.address && [self.name, ''].includes(name));
  const isComplete = members.length >= limits.serverMachines;
  if (own === undefined) {
    if (hasData) return { kind: 'removed' };
    if (isComplete) return { kind: 'full' };
    // etcd accepts only one learner at a time.
    const learner = members.find(({ isLearner }) => isLearner);
    return learner ? { kind: 'promote', id: learner.id } : { kind: 'add' };
  }
  if (!hasData) return { kind: 'start' };
  return own.isLearner && isComplete ? { kind: 'promote', id: own.id } : { kind: 'wait' };
}
