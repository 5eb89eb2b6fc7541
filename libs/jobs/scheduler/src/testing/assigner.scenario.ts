import {
  type AttemptFinished,
  type ExecutorHeartbeat,
  type JobCounts,
  type JobRecord,
  type JobSpec,
  type NodeAttempt,
  type NodeFit,
  type OpenPart,
  formatPartId,
  type Assignment,
} from '@das/contracts';
import { parseJobId, parseNodeId, type NodeId } from '@das/kernel';
import { listInconsistencies } from './self-check.js';
import { apply } from '../core/assigner/events.js';
import { plan, type Plan } from '../core/assigner/plan.js';
import { defaultAssignerConfig, type AssignerConfig } from '../core/assigner/config.js';
import { AssignerState, type SchedulerExtension } from '../core/assigner/state.js';

type StateCheck = (state: AssignerState) => string[];
type Attempt = Plan['attempts'][number];
/** @internal */
export const noFunctions = { split: false, map: false, combine: false, reduce: false, gather: false, main: false };

/** Returns an open part for tests. By default, it has no attempts. @internal */
export function openPart(
  kind: OpenPart['kind'],
  from: number,
  to: number,
  overrides: Partial<OpenPart> = {},
): OpenPart {
  const part = formatPartId(kind, from, to, overrides.tries ?? 0);
  return { part, kind, from, to, tries: 0, state: 'pending', lastAttempt: 0, live: [], ...overrides };
}

/** Returns a job record for tests. By default, the input is a range of `items` numbers, and the script defines only `map`. @internal */
export function createJobRecord(
  id: string,
  items: number,
  overrides: Omit<Partial<JobRecord>, 'spec'> & { spec?: Partial<JobSpec> } = {},
): JobRecord {
  const { spec, ...record } = overrides;
  return {
    spec: {
      job: parseJobId(id),
      name: id,
      language: 'python',
      filename: 'job.py',
      // SHA-256 of the text "x".
      code: '2d711642b726b04401627ca9fbac32f5c8530fb1903cc4db02258717921a4881',
      functions: { ...noFunctions, map: true },
      input: { kind: 'range', from: 0, to: items },
      params: {},
      options: { timeoutMs: 10_000, retries: 2, tolerate: 0, priority: 100, buckets: 4 },
      contact: parseNodeId('node-1'),
      ...spec,
    },
    state: 'running',
    generation: 1,
    sealed: true,
    items,
    cut: 0,
    createdAt: 0,
    ...record,
  };
}

/** @throws Error if a derived value of the state is wrong. @internal */
export function checkState(state: AssignerState, check: StateCheck = listInconsistencies): void {
  const found = check(state);
  if (found.length > 0) throw new Error(found.join('; '));
}

/** Runs the assigner in a test. The test sets the time. `plans` contains all plans that the assigner has made. @internal */
export class Scenario {
  readonly state: AssignerState;
  now = 10_000;
  plans: Plan[] = [];

  constructor(
    config: Partial<AssignerConfig> = {},
    extension?: SchedulerExtension,
    private readonly stateCheck?: StateCheck,
  ) {
    this.state = new AssignerState({ ...defaultAssignerConfig, ...config }, extension, this.now);
  }

  /** Returns an assigner that has received a heartbeat of `node-1`. */
  static withNode(slots: number, config?: Partial<AssignerConfig>): Scenario {
    const scenario = new this(config);
    scenario.sendHeartbeat('node-1', slots);
    return scenario;
  }

  load(
    record: JobRecord,
    counts: Partial<JobCounts> = {},
    parts: Extract<Parameters<typeof apply>[1], { kind: 'jobLoaded' }>['parts'] = [],
    fits: readonly NodeFit[] = [],
  ): Plan {
    return this.do({
      kind: 'jobLoaded',
      record,
      counts: { committed: 0, failed: 0, open: parts.length, ...counts },
      parts,
      fits,
      bytesPerItem: 0,
    });
  }
  do(event: Parameters<typeof apply>[1]): Plan {
    apply(this.state, event, this.now);
    const planned = plan(this.state, this.now);
    checkState(this.state, this.stateCheck);
    this.plans.push(planned);
    return planned;
  }
  /** Sends a heartbeat that lists the attempts in `held`. By default, these are all attempts that the leader expects on the node. */
  sendHeartbeat(node: string, slots: number, held?: NodeAttempt[]): Plan {
    const name = parseNodeId(node);
    return this.do({ kind: 'heartbeat', heartbeat: createHeartbeat(name, slots, held ?? this.listAttempts(name)) });
  }
  listAttempts(node: NodeId): NodeAttempt[] {
    const live = [...(this.state.nodes.get(node)?.live.values() ?? [])];
    return live.map(({ ref, slots, isExtra, place }) => ({
      ...ref,
      ...(place ? { hasPlace: true } : { slots }),
      ...(isExtra && { isExtra }),
      phase: 'running',
      items: 0,
      runningMs: 0,
    }));
  }
  finish(attempt: Attempt, overrides: Partial<AttemptFinished> = {}): Plan {
    const { node, ...ref } = attempt;
    const [from, to] = ref.part.split(':')[1]!.split('~')[0]!.split('-').map(Number) as [number, number];
    const kind = ref.part.split(':')[0] as AttemptFinished['kind'];
    const finished = {
      attempt: ref,
      kind,
      node,
      outcome: 'committed' as const,
      items: to - from,
      busyMs: to - from,
      children: [],
      failed: [],
      ...overrides,
    };
    return this.do({ kind: 'attemptFinished', finished: finished as AttemptFinished });
  }
  wait(ms: number): this {
    this.now += ms;
    return this;
  }
}

export function createHeartbeat(node: NodeId, slots: number, held: NodeAttempt[]): ExecutorHeartbeat {
  return { node, epoch: 'e1', slots, draining: false, attempts: held, rssBytes: 0, workers: slots };
}

/** Shows the fields that only some kinds of assignment have, so that a test can also expect their absence. @internal */
export const widen = (assignment?: Assignment): (Assignment & { lines?: unknown; timeSlice?: unknown }) | undefined =>
  assignment;
