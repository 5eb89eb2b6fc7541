import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Assignment, type AttemptFinished, type Failure, savePlan } from '@das/contracts';
import { type Clock, type NodeId, parseNodeId } from '@das/kernel';
import * as store from '@das/store-core/testing';
import {
  type SchedulerEffect,
  type SchedulerEvent,
  type SchedulerState,
  createScheduler,
  defaultAssignerConfig,
  listWaiting,
  stepScheduler,
} from '@das/scheduler';
import { checkState, createHeartbeat, createJobRecord } from '@das/scheduler/testing';
import { listInconsistencies } from '../testing/index.js';
import { workspaceScheduler } from './extension.js';

/*
 * Runs the files in testdata with the real scheduler and the store in memory. A file has commands, each followed by `----` and its output.
 * `UPDATE_TRANSCRIPTS=1` rewrites the outputs; review them like code. The node `own` is the submitter's. Nodes named `lab…` are remote.
 */

const workspace = { id: 'a'.repeat(64), ownNodes: [parseNodeId('own')], mayRunRemotely: true };
const { spec } = createJobRecord('j', 0, { spec: { workspace } });
const job = spec.job;
const noBytes = new Uint8Array();
const toRef = ({ generation, part, attempt }: Assignment) => ({ job, generation, part, attempt });
const refusals: Record<string, Failure> = {
  'no-manifest': { code: 'WORKSPACE_UNAVAILABLE', message: 'no manifest', hint: 'Use --sandbox' },
  'private-file': { code: 'REMOTE_REFUSED', message: 'an item reads ~/.rc', hint: 'Add --include ~/.rc' },
  'item-failed': { code: 'REMOTE_FAILED', message: 'SIGILL: illegal instruction' },
  question: { code: 'ACCESS_PENDING', message: 'it needs your permission' },
  'no-files': { code: 'FILES_UNAVAILABLE', message: 'no answer' },
};

class Cluster {
  readonly output: string[] = [];
  readonly #nodes = new Map<NodeId, { slots: number; epoch: number; isCut: boolean; running: Assignment[] }>();
  readonly #context = { data: store.createEmptyData(), clock: { now: () => this.#now } as unknown as Clock };
  #now = 0;
  #scheduler!: SchedulerState;

  readonly commands: Record<string, (...words: string[]) => void> = {
    /** `start NODE=SLOTS…` starts or restarts nodes. */
    start: (...nodes) => {
      for (const [name, slots] of nodes.map((text) => text.split('='))) {
        const epoch = (this.#nodes.get(name as NodeId)?.epoch ?? 0) + 1;
        this.#nodes.set(parseNodeId(name!), { slots: Number(slots), epoch, isCut: false, running: [] });
      }
      this.#sendHeartbeats();
    },
    /** Replaces the leader. The new one knows only the store. */
    elect: () => {
      const node = parseNodeId('own');
      const above = this.#context.data.term;
      store.claimTerm(this.#context, { node, above });
      this.#scheduler = createScheduler(
        this.#context.data.term,
        node,
        defaultAssignerConfig,
        Infinity,
        this.#now,
        workspaceScheduler,
      );
      this.#handle({ kind: 'poll' });
      this.#sendHeartbeats();
    },
    /** `submit ITEMS [ITEMS_PER_PART]` */
    submit: (count, perPart = '1') => {
      const items = Number(count);
      const options = { ...spec.options, itemsPerPart: Number(perPart) };
      const input = { kind: 'range', from: 0, to: items } as const;
      store.createJob(this.#context, { spec: { ...spec, input, options }, codeText: 'x', items }, noBytes);
      this.#handle({ kind: 'poll' });
    },
    /** `commit NODE [ITEMS]` commits the oldest attempt of the node, or its first items. */
    commit: (node, items) => this.#commit(node as NodeId, Number(items ?? Infinity)),
    /** `return NODE REFUSAL` returns the oldest attempt of the node. A failed item is the last one of its part. */
    return: (node, name) => {
      const assignment = this.#nodes.get(node as NodeId)!.running.shift()!;
      const incompatible = { ...refusals[name]!, item: assignment.to - 1 };
      this.#report(node as NodeId, assignment, { outcome: 'abandoned', incompatible });
    },
    /** `cut NODE`: the node keeps its attempts, and sends nothing until `connect NODE`. */
    cut: (node) => {
      this.#nodes.get(node as NodeId)!.isCut = true;
    },
    connect: (node) => {
      this.#nodes.get(node as NodeId)!.isCut = false;
      this.#sendHeartbeats();
    },
    /** `wait SECONDS` */
    wait: (seconds) => {
      for (let step = 1; step <= 4 * Number(seconds); step += 1) {
        this.#now += 250;
        if (step % 4 === 0) this.#sendHeartbeats();
        this.#handle({ kind: 'tick' });
      }
    },
    /** Lets each attempt take a second, until the job ends. Prints the number of busy slots in each second. */
    finish: () => {
      const from = this.output.length;
      const busy: number[] = [];
      while (this.#scheduler.assigner.jobs.size > 0 && busy.length < 100) {
        const running = [...this.#nodes].flatMap(([name, node]) => node.running.map(() => name));
        busy.push(running.length);
        this.commands['wait']!('1');
        for (const name of running) this.#commit(name, Infinity);
      }
      const rest = this.output.splice(from).filter((line) => /^(note|job)/.test(line));
      this.output.push(`busy slots: ${busy.join(' ')}`, ...rest);
    },
    status: () => {
      const { assigner } = this.#scheduler;
      const states = [...this.#nodes.keys()].map((node) => `${node} ${assigner.jobs.get(job)!.fits.get(node).kind}`);
      this.output.push(states.join(', '));
    },
    why: () => void this.output.push(listWaiting(this.#scheduler.assigner, this.#now, 0)[0]?.waiting.text ?? 'no wait'),
    /** `quietly COMMAND…` omits the output. */
    quietly: (name, ...words) => {
      this.commands[name]!(...words);
      this.output.length = 0;
    },
  };

  constructor() {
    this.commands['elect']!();
    this.commands['wait']!('5');
  }

  #sendHeartbeats(): void {
    for (const [name, { slots, epoch, isCut, running }] of this.#nodes) {
      const attempts = running.map((one) => ({ ...toRef(one), phase: 'running' as const, items: 0, runningMs: 1 }));
      const heartbeat = { ...createHeartbeat(name, slots, attempts), epoch: `e${epoch}` };
      if (!isCut) this.#handle({ kind: 'heartbeat', heartbeat });
    }
  }

  #commit(node: NodeId, itemsMax: number): void {
    const assignment = this.#nodes.get(node)!.running.shift()!;
    const { from, to, remoteUse } = assignment;
    const items = Math.min(itemsMax, to - from);
    const ranges = {
      done: [{ from, to: from + items }],
      unfinished: from + items < to ? [{ from: from + items, to }] : [],
    };
    const request = { attempt: toRef(assignment), node, ...ranges, failures: [], rows: [], busyMs: 1_000 };
    const { outcome, children } = store.commitPart(this.#context, request, noBytes);
    this.output.push(`${node} ${assignment.part}: ${outcome}`);
    this.#report(node, assignment, { outcome, children, items, isRemote: remoteUse !== undefined });
  }

  #report(
    node: NodeId,
    assignment: Assignment,
    report: Partial<AttemptFinished> & Pick<AttemptFinished, 'outcome'>,
  ): void {
    const empty = { kind: assignment.kind, items: 0, busyMs: 1_000, children: [], failed: [] };
    this.#handle({ kind: 'attemptFinished', finished: { attempt: toRef(assignment), node, ...empty, ...report } });
  }

  #handle(event: SchedulerEvent): void {
    const effects = stepScheduler(this.#scheduler, event, this.#now);
    checkState(this.#scheduler.assigner, listInconsistencies);
    for (const effect of effects) this.#perform(effect);
  }

  #perform(effect: SchedulerEffect): void {
    const context = this.#context;
    if (effect.kind === 'note') this.output.push(`note: ${effect.message}`);
    else if (effect.kind === 'send') this.#receive(effect.node, effect.request.assignments);
    else if (effect.kind === 'save') {
      const reply = store.savePlan(context, savePlan.request.parse(effect.request));
      this.#handle({ kind: 'saved', writeSeq: effect.request.leaderRef.writeSeq, reply });
    } else if (effect.kind === 'advance') {
      const { to, failure } = effect.request;
      this.output.push(`job ${to}${failure ? `: ${failure.message} (${failure.hint})` : ''}`);
      this.#handle({ ...effect, kind: 'advanceReplied', reply: store.advanceJob(context, effect.request) });
    } else if (effect.kind === 'readJobs')
      this.#handle({ kind: 'jobsRead', epoch: effect.epoch, jobs: store.loadJobs(context, {}).jobs });
    else if (effect.kind === 'readParts')
      this.#handle({
        ...effect,
        kind: 'partsRead',
        ...store.loadParts(context, { job, generation: 1 }),
        bytesPerItem: 0,
      });
    else this.output.push(`effect: ${effect.kind}`);
  }

  #receive(name: NodeId, assignments: readonly Assignment[]): void {
    const node = this.#nodes.get(name)!;
    const needsRemote = name.startsWith('lab') && assignments[0]!.remoteUse === undefined;
    const how = needsRemote
      ? ', and needs remote execution'
      : assignments[0]!.remoteUse
        ? ` (${assignments[0]!.remoteUse})`
        : '';
    this.output.push(`${name} gets ${assignments.map(({ part }) => part).join(' ')}${how}`);
    if (node.isCut) return;
    if (!needsRemote) return void node.running.push(...assignments);
    const incompatible = { code: 'REMOTE_NEEDED', message: 'no manifest' };
    for (const one of assignments) this.#report(name, one, { outcome: 'abandoned', unstarted: true, incompatible });
  }
}

const folder = join(__dirname, '../../testdata');

it.each(readdirSync(folder))('%s', (name) => {
  const cluster = new Cluster();
  const expected = readFileSync(join(folder, name), 'utf8');
  const blocks = expected
    .trimEnd()
    .split('\n\n')
    .map((block) => {
      const [input = ''] = block.split('\n----');
      const commands = input.split('\n').filter((line) => !line.startsWith('#'));
      for (const [command, ...words] of commands.map((line) => line.split(' '))) cluster.commands[command!]!(...words);
      return commands.length === 0 ? input : [input, '----', ...cluster.output.splice(0)].join('\n');
    });
  const actual = `${blocks.join('\n\n')}\n`;
  if (process.env['UPDATE_TRANSCRIPTS'] === '1') writeFileSync(join(folder, name), actual);
  else expect(actual).toBe(expected);
});
