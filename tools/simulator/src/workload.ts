import type { Functions, InputKind, JobSpec } from '@das/contracts';
import { type NodeId, type Rng, parseJobId, parseNodeId } from '@das/kernel';

/** For each item, the number of tries that fail. With `Infinity`, all tries fail. */
type InjectedFailures = ReadonlyMap<number, number>;

/** A job to simulate: the script, its input, and all parameters that determine its result. */
export interface JobPlan {
  readonly spec: JobSpec;
  /** Number of items. In its first `unstableTries` tries, `split` returns a different number. */
  readonly items: number;
  /** Number of items in a stored block. */
  readonly blockItems: number;
  readonly msPerItem: number;
  /** The additional time of some items (ms). They block their parts, which are then recalled. */
  readonly delaysMs?: ReadonlyMap<number, number>;
  readonly raises: InjectedFailures;
  readonly crashes: InjectedFailures;
  /** In its first `unstableTries` tries, `split` returns other items and then crashes. The job must then restart with a new generation. */
  readonly unstableTries: number;
  /** The job is a workspace command whose items must not repeat. */
  readonly hasEffects?: boolean;
  /** The contact node has no free place, so it does not start the job itself. */
  readonly waitsForLeader?: boolean;
  /** The output is staged before its commit. */
  readonly staged: boolean;
  /** Time at which the user submits the job (ms). */
  readonly submitAtMs: number;
  /** Time between the submission and the cancellation of the job (ms). Undefined if the user does not cancel it. */
  readonly cancelAfterMs: number | undefined;
  /** Time between the submission and a pause of the job (ms). The user later resumes the job with other options. */
  readonly pauseAfterMs?: number | undefined;
  /** Mean pause between two additions to an open job (ms). By default, it is 1.5 times `msPerItem`. */
  readonly addEveryMs?: number;
  /** Set for an open job. With `nobody`, its lease runs out. */
  readonly sealedBy?: 'user' | 'store' | 'nobody' | undefined;
}

type Shape = Partial<Omit<JobPlan, 'spec'>> & {
  readonly functions: Partial<Functions>;
  readonly input: InputKind['kind'];
  readonly options?: Partial<JobSpec['options']>;
  /** The job is a command that runs once. */
  readonly once?: boolean;
};

const noFunctions = { split: false, map: false, combine: false, reduce: false, gather: false, main: false };
/** Text of the simulated scripts. `codeDigest` is its SHA-256. */
export const codeText = 'x';
const codeDigest = '2d711642b726b04401627ca9fbac32f5c8530fb1903cc4db02258717921a4881';
/** Number of retries that is high enough for all random crashes of workers. */
const manyRetries = 60;
export const keys = 5;

const drawBetween = (rng: Rng, from: number, to: number): number => from + Math.floor(rng() * (to - from + 1));
const pickItems = (rng: Rng, items: number, count: number, tries: () => number): InjectedFailures =>
  new Map(Array.from({ length: items === 0 ? 0 : count }, () => [Math.floor(rng() * items), tries()]));

/** All kinds of jobs, with random sizes. */
const shapes: readonly ((rng: Rng, items: number) => Shape)[] = [
  () => ({ functions: { map: true }, input: 'range' }),
  (rng) => ({ functions: { map: true }, input: 'range', options: { itemsPerPart: drawBetween(rng, 1, 9) } }),
  () => ({ functions: { map: true }, input: 'blocks' }),
  () => ({ functions: { map: true, split: true }, input: 'split' }),
  (rng) => ({
    functions: { map: true, split: true },
    input: 'split',
    unstableTries: drawBetween(rng, 1, 2),
    msPerItem: drawBetween(rng, 40, 250),
  }),
  (rng) => ({ functions: { map: true, reduce: true }, input: 'range', options: { buckets: drawBetween(rng, 1, 3) } }),
  (rng) => ({
    functions: { map: true, reduce: true, gather: true },
    input: 'blocks',
    options: { buckets: drawBetween(rng, 2, 4) },
  }),
  () => ({ functions: { map: true, gather: true }, input: 'range' }),
  () => ({ functions: { map: true, split: true, gather: true }, input: 'split', staged: true }),
  () => ({ functions: { main: true }, input: 'none', items: 0 }),
  (rng, items) => ({
    functions: { map: true },
    input: 'range',
    raises: pickItems(rng, items, 3, () => drawBetween(rng, 1, 2)),
    options: { retryDelayMs: 1_500 },
  }),
  (rng, items) => ({
    functions: { map: true },
    input: 'range',
    raises: pickItems(rng, items, 2, () => Infinity),
    options: { retries: 1, tolerate: items },
  }),
  (rng, items) => ({
    functions: { map: true, gather: true },
    input: 'blocks',
    raises: pickItems(rng, items, 1, () => Infinity),
    options: { retries: 0, tolerate: '100%' },
  }),
  (rng, items) => ({
    functions: { map: true },
    input: 'range',
    raises: pickItems(rng, items, 1, () => Infinity),
    options: { retries: 1 },
  }),
  /** More items fail than `tolerate` allows. With `halt`, the job ends early. Without `halt`, it ends after all items have run. */
  (rng, items) => ({
    functions: { map: true, gather: rng() < 0.5 },
    input: 'blocks',
    raises: pickItems(rng, items, 9, () => Infinity),
    options: { retries: 0, ...(rng() < 0.3 ? {} : { halt: rng() < 0.5 ? 'soon' : 'now' }) },
  }),
  /** Most items fail. The job may end early only while no item has succeeded. */
  (rng, items) => ({
    functions: { map: true },
    input: 'range',
    raises: new Map(Array.from({ length: items }, (_, item) => [item, item % 25 === 24 ? 0 : Infinity])),
    options: { retries: drawBetween(rng, 0, 1), tolerate: '99%' },
  }),
  (rng, items) => ({ functions: { map: true }, input: 'blocks', crashes: pickItems(rng, items, 2, () => 1) }),
  (rng) => ({ functions: { map: true }, input: 'range', cancelAfterMs: drawBetween(rng, 0, 6_000) }),
  (rng) => ({ functions: { map: true, reduce: true }, input: 'split', cancelAfterMs: drawBetween(rng, 0, 6_000) }),
  (rng) => ({
    functions: { main: true },
    input: 'none',
    items: 0,
    options: { retries: 0 },
    once: true,
    // The command runs for several seconds, so that faults occur in this time.
    msPerItem: drawBetween(rng, 200, 2_000),
  }),
];

/** The size of a simulated node. A run can have another number of slots. */
export const nodeCapacity = { slots: 2, gpus: 1, workerMemoryBytes: 2 ** 31 } as const;
/** The options of the jobs that need more than one slot of a node. Three of {@link needsPeriod} jobs have them. */
const needs = [{ cpus: 2 }, { gpus: 1 }, { limits: { memoryBytes: 2 ** 30 + 1 } }] as const;
const needsPeriod = 12;

/** Draws the options that a job of any shape can have: a placement, a deadline, and options for speculative attempts. */
function drawExtras(rng: Rng, contact: NodeId): Shape['options'] {
  return {
    ...(rng() < 0.15 && { placement: { name: [...new Set([contact, 'n2'])] } }),
    ...(rng() < 0.1 && { deadlineMs: drawBetween(rng, 2_000, 20_000) }),
    ...(rng() < 0.1 && { network: true }),
    ...(rng() < 0.2 && { speculativeAttempts: rng() < 0.5 }),
  };
}

const onceSpec = { run: 'words', words: ['x'], once: true, perItem: false, items: 'text', results: 'text' } as const;
/** Returns whether the job is a command that runs once. */
export const isOnce = ({ command }: JobSpec): boolean => command?.once === true;

const noFaults = { raises: new Map(), crashes: new Map(), unstableTries: 0, staged: false, cancelAfterMs: undefined };
const toBasicSpec = (name: string, contact: NodeId) =>
  ({
    job: parseJobId(name),
    name,
    language: 'python',
    filename: 'job.py',
    code: codeDigest,
    params: {},
    contact,
  }) as const;

/** The node on the machine of the person who submits all workspace jobs. */
export const submitterNode = parseNodeId('n1');
const workspace = { id: codeDigest, ownNodes: [submitterNode], mayRunRemotely: true };

/** Creates a random job. It depends only on `rng`, not on other events of the run. Most jobs use the default mode of the product. */
export function drawJob(rng: Rng, name: string, contact: NodeId, submitAtMs: number): JobPlan {
  const share = rng();
  if (share < 0.3) return drawCommand(rng, name, contact, submitAtMs);
  const plan = drawSandboxJob(rng, name, contact, submitAtMs);
  if (share < 0.6) return plan;
  const { options } = plan.spec;
  const placement = options.placement && { name: [...new Set([submitterNode, contact, 'n2'])] };
  return { ...plan, spec: { ...plan.spec, workspace, options: { ...options, ...(placement && { placement }) } } };
}

/** Creates a workspace command. Its items are short or long, some fail once, and its user may cancel and retry it. */
function drawCommand(rng: Rng, name: string, contact: NodeId, submitAtMs: number): JobPlan {
  const isLong = rng() < 0.4;
  const items = drawBetween(rng, 1, isLong ? 24 : 160);
  const msPerItem = isLong ? drawBetween(rng, 500, 2_500) : drawBetween(rng, 5, 200);
  return {
    ...createCommand(name, contact, submitAtMs, items, msPerItem),
    raises: pickItems(rng, items, rng() < 0.2 ? 2 : 0, () => 1),
    cancelAfterMs: rng() < 0.3 ? drawBetween(rng, 0, 6_000) : undefined,
  };
}

/** Creates a workspace command whose items all take the same time, and must not repeat. */
export function createCommand(name: string, contact: NodeId, atMs: number, items: number, msPerItem: number): JobPlan {
  const { spec, ...plan } = createPlainJob(contact, atMs, items, msPerItem);
  const command = { ...onceSpec, once: false, perItem: true };
  return {
    ...plan,
    hasEffects: true,
    spec: { ...spec, ...toBasicSpec(name, contact), language: 'command', command, workspace },
  };
}

export function drawSandboxJob(rng: Rng, name: string, contact: NodeId, submitAtMs: number): JobPlan {
  const draw = shapes[Math.floor(rng() * shapes.length)] as (typeof shapes)[number];
  const drawn = rng() < 0.05 ? 0 : drawBetween(rng, 1, rng() < 0.3 ? 160 : 50);
  const { functions, input, options = {}, once = false, ...more } = draw(rng, drawn);
  const items = more.items ?? drawn;
  const base = drawBetween(rng, 0, 1_000);
  const spec: JobSpec = {
    ...toBasicSpec(name, contact),
    functions: { ...noFunctions, ...functions },
    input: input === 'range' ? { kind: input, from: base, to: base + items } : { kind: input },
    options: { retries: manyRetries, tolerate: 0, priority: 100, buckets: 4, ...needs[base % needsPeriod], ...options },
    ...(once && { language: 'command', command: onceSpec }),
  };
  const pace = { blockItems: drawBetween(rng, 4, 20), msPerItem: drawBetween(rng, 5, 120) };
  const pauseAfterMs = functions.map === true && base % 7 === 0 ? 2 * base : undefined;
  const extras = once ? {} : drawExtras(rng, contact);
  const mixed = {
    ...spec,
    options: { ...spec.options, ...extras },
  };
  const plan = { spec: mixed, ...noFaults, ...pace, ...more, items, submitAtMs, pauseAfterMs };
  return withSlowItem(rng, input === 'blocks' && base % 3 > 0 ? toOpenJob(plan, base) : plan);
}

/** Creates a job that maps a range. All items take the same time, and none fails. */
export function createPlainJob(contact: NodeId, submitAtMs: number, items: number, msPerItem: number): JobPlan {
  const spec: JobSpec = {
    ...toBasicSpec('plain', contact),
    functions: { ...noFunctions, map: true },
    input: { kind: 'range', from: 0, to: items },
    options: { retries: manyRetries, tolerate: 0, priority: 100, buckets: 1 },
  };
  return { spec, ...noFaults, items, blockItems: items, msPerItem, submitAtMs };
}

/** The pools whose jobs run in places. They have few places, so that these run out. */
const smallJobPools = [
  { workerKey: 'a'.repeat(64), itemsPerSlot: 4 },
  { workerKey: 'b'.repeat(64), itemsPerSlot: 3 },
] as const;

/** Creates a job whose items run in places. Most have one item and belong to the first pool. Some fail, crash or are cancelled. */
export function drawSmallJob(rng: Rng, name: string, contact: NodeId, submitAtMs: number): JobPlan {
  const { workerKey, itemsPerSlot } = smallJobPools[rng() < 0.8 ? 0 : 1];
  const items = rng() < 0.8 ? 1 : drawBetween(rng, 2, 3);
  const { spec, ...plan } = createPlainJob(contact, submitAtMs, items, drawBetween(rng, 5, 2_500));
  const options = { ...spec.options, itemsPerSlot, network: true };
  return {
    ...plan,
    spec: { ...spec, ...toBasicSpec(name, contact), workerKey, options },
    waitsForLeader: rng() < 0.4,
    raises: pickItems(rng, items, rng() < 0.1 ? 1 : 0, () => 1),
    crashes: pickItems(rng, items, rng() < 0.05 ? 1 : 0, () => 1),
    cancelAfterMs: rng() < 0.1 ? drawBetween(rng, 0, 2_000) : undefined,
  };
}

const neverMs = 3_600_000;
/** How an open job ends: its user seals it, or stops adding items, or disappears. */
const openEnds = [
  { sealedBy: 'user', idleMs: neverMs, leaseMs: neverMs },
  { sealedBy: 'user', idleMs: neverMs, leaseMs: neverMs },
  { sealedBy: 'store', idleMs: 4_000, leaseMs: neverMs },
  { sealedBy: 'nobody', idleMs: neverMs, leaseMs: 4_000 },
] as const;

/** Lets the user add the items while the job runs, often one at a time. */
function toOpenJob(plan: JobPlan, variant: number): JobPlan {
  if (plan.spec.options.halt !== undefined) return plan;
  const { sealedBy, ...open } = openEnds[variant % openEnds.length] as (typeof openEnds)[number];
  const blockItems = variant % 5 < 3 ? 1 : plan.blockItems;
  const input = { kind: 'blocks', open: { ...open, exclusive: variant % 7 < 5 } } as const;
  return { ...plan, spec: { ...plan.spec, input }, blockItems, sealedBy };
}

/** Creates the session of a pool. Its user adds one call after the other. */
export function createPool(name: string, contact: NodeId, atMs: number, calls: number, msPerCall: number): JobPlan {
  const { spec, ...plan } = createPlainJob(contact, atMs, calls, msPerCall);
  const input = { kind: 'blocks', open: { idleMs: neverMs, leaseMs: neverMs, exclusive: true } } as const;
  return { ...plan, spec: { ...spec, ...toBasicSpec(name, contact), input }, blockItems: 1, sealedBy: 'user' };
}

/** Gives half of the jobs a slow item. It is often slow enough for a speculative attempt, and it then sometimes fails in its first try. */
function withSlowItem(rng: Rng, plan: JobPlan): JobPlan {
  if (rng() < 0.5) return plan;
  const item = Math.floor(rng() * plan.items);
  const isLong = rng() < 0.5;
  const delaysMs = new Map([[item, isLong ? drawBetween(rng, 11_000, 20_000) : drawBetween(rng, 1_000, 4_000)]]);
  const fails = isLong && canCrashWorkers(plan) && rng() < 0.4;
  return { ...plan, delaysMs, raises: fails ? new Map([...plan.raises, [item, 1]]) : plan.raises };
}

/**
 * Returns whether random faults are allowed to crash workers of this job. Each crash uses up a retry of an item, so the job needs many
 * retries.
 */
export const canCrashWorkers = ({ spec }: JobPlan): boolean => spec.options.retries === manyRetries;
