import type { Assignment, AttemptRef } from '@das/contracts';
import { findLeftovers } from '@das/local-workspaces';
import type { JobId, NodeId, Rng } from '@das/kernel';
import { findLiveNode } from '@das/store-core';
import { type JobPlan, submitterNode } from '../../workload.js';
import { type Bus, store } from '../bus.js';
import type { InvariantChecker } from '../invariant-checker.js';
import type { Machine, Process } from '../machine.js';
import type { NodeKind, SimulationOptions } from '../options.js';
import type { SimStore } from '../store.js';
import { Workspace } from './workspace.js';

/** The kinds of the other nodes, in turn. Most machines that people add are remote nodes. */
const otherKinds: readonly NodeKind[] = ['remote', 'remote', 'local', 'remote', 'unable'];
const callOptions = { timeoutMs: 10_000, tryMs: 1_000 };

/** The parts of the cluster that the site uses. */
interface SiteDependencies {
  readonly options: SimulationOptions;
  readonly names: readonly NodeId[];
  readonly rng: Rng;
  readonly bus: Bus;
  readonly store: Pick<SimStore, 'data'>;
  readonly checker: InvariantChecker;
  getNode(name: string): { readonly machine: Machine };
  requirePlan(job: string): JobPlan;
}

/** The machine of the submitter with its files and its file service, and what the other nodes share with it. */
export class Site {
  /** False while the client of the submitter is paused or gone. The file service is a part of it. */
  isServing = true;
  #boots = 1;
  readonly #workspaces = new Map<string, Workspace>();

  constructor(private readonly cluster: SiteDependencies) {}

  /** The boot ID of the submitter's machine. */
  get boot(): string {
    return `boot-${this.#boots}`;
  }

  /** Call this after the machine of the submitter was killed. */
  cutPower(): void {
    this.#boots += 1;
    for (const { journals } of this.#workspaces.values()) journals.cutPower(this.cluster.rng);
  }

  /** Records that the items of an assignment may start locally. The leader must assume so, unless it has asked for remote execution. */
  recordAssignment(assignment: Assignment): void {
    const plan = this.cluster.requirePlan(assignment.job);
    if (plan.hasEffects === true && assignment.remoteUse === undefined) this.openWorkspace(plan).bind(assignment);
  }

  /** Asks the store whether an attempt still owns its part, until it replies. */
  confirmAttempt(caller: Process, ref: AttemptRef, done: (isLive: boolean) => void): void {
    const onReply = (isLive?: boolean) =>
      isLive === undefined ? this.confirmAttempt(caller, ref, done) : done(isLive);
    this.cluster.bus.call<boolean>(caller, store, (answer) => answer(this.#ownsPart(ref)), callOptions, onReply);
  }

  findKind(node: NodeId): NodeKind {
    const { names, options } = this.cluster;
    if (node === submitterNode) return 'local';
    return options.kind ?? (otherKinds[(options.seed + names.indexOf(node)) % otherKinds.length] as NodeKind);
  }

  /** Returns the files of a job. A retry works on those of the earlier job. */
  openWorkspace({ spec }: JobPlan): Workspace {
    const id = spec.retry?.of ?? spec.job;
    const workspace = this.#workspaces.get(id) ?? new Workspace(id, this.cluster.checker);
    this.#workspaces.set(id, workspace);
    return workspace;
  }

  /**
   * Names the interrupted items of an ended job for its retry. Returns false if journals or records have results that the store lacks. The
   * API copies these before the retry starts, which the simulator does not model.
   */
  continueWorkspace(plan: JobPlan): boolean {
    const workspace = this.openWorkspace(plan);
    const isOpen = ({ job, part }: Assignment): boolean =>
      !['committed', 'failed', undefined].includes(this.cluster.store.data.jobs.get(job)?.parts.get(part)?.state);
    const findings = { journals: workspace.journals.takeAll(), boot: this.boot, isLost: false };
    const { finished, interrupted, uncertain } = findLeftovers(findings, plan.items, () => false);
    const named = [
      ...interrupted.map(({ item }) => ({ from: item, to: item + 1 })),
      ...uncertain.flatMap(({ items }) => items),
    ];
    workspace.prepareNote(named)();
    workspace.bound.clear();
    return finished.length === 0 && !workspace.records.list().some(isOpen);
  }

  forget(job: JobId): void {
    this.#workspaces.delete(job);
  }

  /**
   * Lets the file service call `serve` for a remote node, possibly more than once. `done` gets `staleAttempt` if the part has moved, and undefined
   * if the service does not answer.
   */
  ask(caller: Process, ref: AttemptRef, serve: () => void, done: (reply?: 'done' | 'staleAttempt') => void): void {
    const { bus } = this.cluster;
    const { machine } = this.cluster.getNode(submitterNode);
    const handle = (answer: (reply: 'done' | 'staleAttempt') => void): void => {
      if (!this.isServing) return;
      if (!this.#ownsPart(ref)) return answer('staleAttempt');
      serve();
      answer('done');
    };
    bus.call<'done' | 'staleAttempt'>(
      caller,
      machine.name,
      (answer) => machine.receive(() => handle(answer)),
      callOptions,
      done,
    );
  }

  #ownsPart(ref: AttemptRef): boolean {
    const job = this.cluster.store.data.jobs.get(ref.job);
    return job !== undefined && findLiveNode(job, job.parts.get(ref.part), ref) !== undefined;
  }
}
