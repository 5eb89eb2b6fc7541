/* Decides what a local worker gets of the attributes that a child of its submitter would inherit (ADR 25). */
import type { ProcessLimits, ProcessScheduling } from '@das/contracts';
import { listLowerLimits } from './process-limits.js';

/** The attributes that only the launcher `das` can read, because Node.js changes them at its start, or has no call for them. */
export interface CallerAttributes {
  /** As in ioprio_set(2). */
  readonly ioPriority?: number | undefined;
  /** The soft limit of open files. */
  readonly openFiles?: number | undefined;
  readonly ignoredSignals?: readonly number[] | undefined;
}

/** The attributes that a process inherits besides its folder, variables, umask and limits. */
export interface ProcessAttributes extends CallerAttributes {
  readonly nice: number;
  readonly policy: NonNullable<ProcessScheduling['policy']>;
  readonly cpus: readonly number[];
  /** The effective group, and then the other groups in ascending order. */
  readonly groups: readonly number[];
  /** The attributes that one process cannot set for another, by their names in messages. */
  readonly fixed: Readonly<Record<string, string>>;
}

/** A submitter or a node. Without /proc, it has no attributes. */
export interface Inheritance {
  readonly limits: ProcessLimits;
  readonly attributes?: ProcessAttributes | undefined;
}

const idlePolicy = 5;

/** Orders the policies of sched(7). Only the real-time ones have a priority above 0. */
const rankPolicy = ({ policy: [policy, priority] }: ProcessAttributes): number =>
  policy === idlePolicy ? -1 : priority;

/** A change to a real-time policy needs a privilege, even from another one. */
const canGivePolicy = (wanted: ProcessAttributes, node: ProcessAttributes): boolean =>
  rankPolicy(wanted) <= Math.min(0, rankPolicy(node));

const isSameList = (one: readonly number[], other: readonly number[]): boolean => one.join() === other.join();

function intersectCpus(wanted: ProcessAttributes, node: ProcessAttributes): number[] {
  const allowed = new Set(node.cpus);
  return wanted.cpus.filter((cpu) => allowed.has(cpu));
}

/** Returns the changes for a worker. It gets no more of the processors than its node has, because an operator may have limited the node. */
export function fitScheduling(wanted: ProcessAttributes, node: ProcessAttributes): ProcessScheduling {
  const cpus = intersectCpus(wanted, node);
  return {
    ...(wanted.nice > node.nice && { nice: wanted.nice }),
    ...(!isSameList(wanted.policy, node.policy) && canGivePolicy(wanted, node) && { policy: wanted.policy }),
    ...(cpus.length > 0 && cpus.length < node.cpus.length && { cpus }),
    ...(wanted.ioPriority !== undefined && { ioPriority: wanted.ioPriority }),
  };
}

/** Returns the names of all that a node on the machine of a submitter cannot give to its workers. */
export function listUnmetAttributes(submitter: Inheritance, ofNode: Inheritance): string[] {
  const limits = listLowerLimits(submitter.limits, ofNode.limits, 'sameMachine');
  const wanted = submitter.attributes;
  const node = ofNode.attributes;
  if (wanted === undefined || node === undefined) return limits;
  const checks = Object.entries({
    groups: isSameList(wanted.groups, node.groups),
    'nice value': wanted.nice >= node.nice,
    'scheduling policy': isSameList(wanted.policy, node.policy) || canGivePolicy(wanted, node),
    'CPU affinity': intersectCpus(wanted, node).length === wanted.cpus.length,
  });
  // Another version can know other attributes.
  const fixed = Object.entries(node.fixed).filter(([name, value]) => (wanted.fixed[name] ?? value) !== value);
  return [...[...checks.filter(([, isMet]) => !isMet), ...fixed].map(([name]) => name), ...limits];
}
