import { type ServerMember, limits } from '@das/contracts';

/** A member of etcd. Its name is empty until it has started once. A learner has no vote. */
export interface EtcdMember extends ServerMember {
  readonly id: string;
  readonly isLearner: boolean;
}

/** The next thing that a server machine does to become a full member. */
export type MemberStep =
  | { readonly kind: 'add' | 'start' | 'wait' | 'removed' | 'full' }
  | { readonly kind: 'promote'; readonly member: EtcdMember };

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
    return learner ? { kind: 'promote', member: learner } : { kind: 'add' };
  }
  if (!hasData) return { kind: 'start' };
  return own.isLearner && isComplete ? { kind: 'promote', member: own } : { kind: 'wait' };
}

/** A database, as Patroni lists it. `lag` is its distance from the primary (bytes of WAL). */
export interface DatabaseMember {
  readonly name: string;
  readonly role: string;
  readonly state: string;
  readonly lag: number;
}

/** The primary keeps this much WAL for a standby that is away (bytes). */
export const keptWalBytes = 4 * 2 ** 30;

/** Returns whether a standby confirms commits. */
export const hasStandby = (databases: readonly DatabaseMember[]): boolean =>
  databases.some(({ role }) => role === 'quorum_standby');

/** The settings of Patroni with which a failover keeps every confirmed commit. */
export const commitSettings = {
  synchronous_mode: 'quorum',
  check_timeline: true,
  // The quorum shows which standby has every commit. The default of 1 MB would also count WAL that no client has waited for.
  maximum_lag_on_failover: Number.MAX_SAFE_INTEGER,
} as const;

/** Returns the setting with which no commit succeeds without a standby. Returns undefined while it could block every commit. */
export const planStrictCommits = (members: readonly ServerMember[], databases: readonly DatabaseMember[]) =>
  members.length >= limits.serverMachines && hasStandby(databases) ? { synchronous_mode_strict: true } : undefined;

/** Returns whether all machines have a vote in etcd, and both standbys follow a primary. No machine then has a step to take. */
export const isSettled = (members: readonly EtcdMember[], databases: readonly DatabaseMember[]): boolean =>
  members.filter(({ isLearner }) => !isLearner).length >= limits.serverMachines &&
  databases.filter(({ state }) => state === 'streaming').length >= limits.serverMachines - 1;

/** Returns whether a standby receives nothing, and needs WAL that the primary may have deleted. Patroni would let it wait forever. */
export const isLeftBehind = (databases: readonly DatabaseMember[], standby: string): boolean =>
  databases.some(
    ({ name, role, state, lag }) =>
      name === standby && role === 'replica' && state === 'running' && lag > keptWalBytes / 2,
  );
