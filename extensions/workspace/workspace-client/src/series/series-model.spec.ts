// @tier ci
/* Plays random sequences of what people do against the pure rules of a series, and compares them with a plain set of finished items. */
import { type JobState, type Variables, includesItem, listRangeItems } from '@das/contracts';
import {
  type JournalRecord,
  type Intent,
  type Member,
  formatJournal,
  parseJournal,
  selectHistoryJobs,
  selectConflictingJobs,
  compareEnvironments,
  type EarlierFacts,
  decideSearch,
  isConflictingJob,
} from '@das/local-workspaces';
import { SeriesMatch } from '@das/store-core';
import * as fc from 'fast-check';
import { findInterruptions } from './interruptions.js';

interface Job extends Member {
  readonly items: readonly string[];
  readonly isDetached: boolean;
  readonly variables: Variables;
  isOpen: boolean;
  hasClient: boolean;
  isDeleted?: boolean;
  hasStarted?: boolean;
  /** The results in the store, and the records that only the journal has. A result is the number of its run. */
  readonly results: Map<number, number>;
  readonly journal: JournalRecord[];
  readonly machine: Machine;
  intents: Intent[];
  inDoubt: readonly number[];
  running?: number | undefined;
}

/** The items `d` and `e` edit their input, so a second run would do harm. */
class Machine {
  boot = 0;
  readonly #edits = new Map<string, number>();
  readonly readStamp = (item: string): string => `${this.#edits.get(item) ?? 0}`;

  edit(item: string): void {
    if (item >= 'd') this.#edits.set(item, Number(this.readStamp(item)) + 1);
  }

  createIntent(at: number, item: string): Intent {
    const range = { from: at, to: at + 1 };
    return { ...range, boot: `${this.boot}`, paths: [], inputs: [[at, item, this.readStamp(item)]], pending: [range] };
  }
}

function readLeftovers({ journal, items, intents, machine }: Job) {
  const text = formatJournal([{ head: { tries: 0 } }, ...journal]);
  const place = { boot: `${machine.boot}`, host: '' };
  const findings = {
    ...place,
    journals: [{ ...parseJournal(text), name: '', from: 0, to: items.length }],
    isLost: false,
  };
  return findInterruptions({ findings, intents, place, items: items.length }, machine.readStamp);
}

function toFacts(job: Job): EarlierFacts {
  const { finished, interrupted, unflushed } = readLeftovers(job);
  const state: JobState = job.isOpen ? 'running' : 'cancelled';
  const spec = { input: { kind: 'blocks' }, command: { perItem: true }, options: {} } as EarlierFacts['record']['spec'];
  return {
    entry: {
      ...(finished.length > 0 && { finished: 'object' }),
      ...(interrupted.length > 0 && { interrupted }),
      ...(unflushed.length > 0 && { unflushed }),
    },
    record: { state, cut: job.items.length, spec },
    counts: { committed: job.results.size, failed: 0 },
  };
}

function createMatch(items: readonly string[], earlier?: Job, match = new SeriesMatch()): SeriesMatch {
  if (match.items === 0) for (const item of items) match.addItem([item]);
  match.beginJob();
  earlier?.items.forEach((item, at) => match.claim(at, [item]));
  return match;
}

/** The command names `EXT`, and reads `LR`. */
function differs(job: Job | undefined, variables: Variables): boolean {
  const environment = { digests: variables, plainData: [], umask: 0, folderInode: '' };
  const continuation = { environment, named: new Set(['EXT']), granted: [], given: [] };
  const found = job && compareEnvironments({ ...environment, digests: job.variables }, continuation);
  return found?.some(({ severity }) => severity !== 'note') === true;
}

const usual = { EXT: '.up', LR: '1' };
const listUsed = ({ EXT, LR }: Variables): string => `${EXT} ${LR}`;

/** One folder with one command. The reference knows no jobs, only the newest run of each item. */
class World {
  /** Newest first. */
  readonly jobs: Job[] = [];
  readonly done = new Map<string, number>();
  /** The interrupted items that no command has named yet. */
  readonly unnamed = new Set<string>();
  /** The items that have edited their input, and those whose files are only in the page cache. */
  readonly #edited = new Set<string>();
  readonly #cached = new Set<string>();
  readonly #machine = new Machine();
  hasLog = true;
  variables: Variables = usual;
  /** The values that each run has used. */
  readonly #used = new Map<number, string>();
  #runs = 0;

  /** Every command first stops the jobs whose client has exited. */
  look(): void {
    for (const job of this.jobs) if (job.isOpen && !job.hasClient && !job.isDetached) this.stop(job, false);
  }

  run(items: readonly string[], isDetached: boolean): void {
    this.look();
    const isRefused = selectConflictingJobs(this.jobs).some(
      (job) => isConflictingJob(toFacts(job)) && createMatch(items, job).hasClaims,
    );
    expect(isRefused).toBe(this.jobs.some((job) => job.isOpen && job.items.some((item) => items.includes(item))));
    if (isRefused) return;
    // The person has asked for these items, and a missing log forgets all others.
    for (const item of items) this.unnamed.delete(item);
    if (!this.hasLog) [this.done, this.unnamed, this.#edited, this.#cached].forEach((known) => known.clear());
    this.#add(items, new Map(), isDetached, !this.hasLog);
    this.hasLog = true;
  }

  resume(items: readonly string[], retried?: Job): void {
    this.look();
    if (retried?.isOpen === true) {
      retried.hasClient = true;
      return;
    }
    if (!this.hasLog) return this.run(items, false);
    this.flush();
    const found = this.#search(items, retried);
    if (found === 'changed')
      return expect(this.jobs.some((job) => listUsed(job.variables) !== listUsed(this.variables))).toBe(true);
    if (found === 'deleted') return expect(this.jobs.some(({ isDeleted }) => isDeleted)).toBe(true);
    const isTaken = (job: Job) =>
      job.isOpen && job.items.some((item, at) => items.includes(item) && !job.results.has(at));
    expect(found === 'rival').toBe(this.jobs.some(isTaken));
    if (found === 'rival') return;
    for (const [at, item] of items.entries()) {
      if (found.kept.has(at) || !found.isStopped) {
        expect(item).toEqual(item);
        expect(found.kept.get(at)).toEqual(this.done.get(item));
      }
      const isInDoubt = found.inDoubt.includes(at);
      if (!found.isStopped)
        expect({ item, isInDoubt }).toEqual({ item, isInDoubt: this.#edited.has(item) && !this.done.has(item) });
      if (found.isStopped && !found.kept.has(at) && !isInDoubt)
        [this.done, this.unnamed, this.#edited].forEach((known) => known.delete(item));
    }
    for (const run of found.kept.values()) expect(this.#used.get(run)).toBe(listUsed(this.variables));
    this.#add(items, found.kept, false, false);
    this.jobs[0]!.inDoubt = found.inDoubt;
  }

  #search(items: readonly string[], retried: Job | undefined) {
    if (differs(retried ?? this.jobs[0], this.variables)) return 'changed';
    const match = createMatch(items);
    const kept = new Map<number, number>();
    let search = { hasSource: false, awaitsResubmitted: retried !== undefined };
    for (const job of selectHistoryJobs(this.jobs)) {
      const step = decideSearch(job.isDeleted ? undefined : toFacts(job), search);
      if (step === 'refuse') return 'deleted';
      if (step === 'stop') return { kept, inDoubt: match.listInDoubt(), isStopped: true };
      const before = kept.size;
      if (step === 'read') this.#read(createMatch(items, job, match), job, kept);
      if (kept.size > before && differs(job, this.variables)) return 'changed';
      if (step === 'read' && isConflictingJob(toFacts(job)) && match.findUnfinished() !== undefined) return 'rival';
      search = {
        hasSource: search.hasSource || step === 'read',
        awaitsResubmitted: search.awaitsResubmitted && job !== retried,
      };
    }
    return { kept, inDoubt: match.listInDoubt(), isStopped: false };
  }

  #read(match: SeriesMatch, job: Job, kept: Map<number, number>): void {
    const { finished, interrupted, unflushed, inDoubt } = readLeftovers(job.isOpen ? { ...job, journal: [] } : job);
    const results = [...job.results, ...finished.map(({ end, result }) => [end, Number(result.stdout)] as const)];
    const valid = new Map(results.filter(([at]) => !includesItem(unflushed, at)));
    for (const [at, result] of valid) {
      const item = match.finish(at);
      if (item !== undefined) kept.set(item, result);
    }
    for (const at of [...job.inDoubt, ...listRangeItems(inDoubt, Infinity)]) if (!valid.has(at)) match.markInDoubt(at);
    for (const at of [...interrupted.map(({ item }) => item), ...listRangeItems(unflushed, Infinity)])
      if (match.findRepeat(at) !== undefined) this.unnamed.delete(job.items[at]!);
  }

  #add(items: readonly string[], results: Map<number, number>, isDetached: boolean, isFirst: boolean): void {
    const facts = { isOpen: results.size < items.length, hasClient: true, hasJustRun: false, isDetached, isFirst };
    this.jobs.unshift({
      ...facts,
      job: `j-${this.jobs.length}`,
      items,
      results,
      journal: [],
      machine: this.#machine,
      intents: [],
      inDoubt: [],
      variables: this.variables,
    });
  }

  /** Starts the next item of a job, or completes the running item. */
  advance(job: Job, isCommitted: boolean): void {
    if (!job.isOpen || !job.hasClient) return;
    if (job.running !== undefined) return this.#finish(job, job.running, isCommitted);
    const ended = new Set(readLeftovers(job).finished.map(({ end }) => end));
    const runs = (at: number): boolean => !job.results.has(at) && !job.inDoubt.includes(at);
    const next = job.items.findIndex((_, at) => runs(at) && !ended.has(at));
    if (next < 0) return this.stop(job, true);
    if (job.hasStarted !== true)
      for (const item of job.items.filter((_, at) => runs(at)))
        [this.done, this.#edited, this.#cached].forEach((known) => known.delete(item));
    expect(job.items[next]).toEqual(job.items[next]);
    expect(this.unnamed.has(job.items[next]!)).toBe(false);
    job.hasStarted = true;
    job.running = next;
    job.intents.push(this.#machine.createIntent(next, job.items[next]!));
    job.journal.push({ start: next, text: job.items[next]! });
  }

  #finish(job: Job, at: number, isCommitted: boolean): void {
    this.done.set(job.items[at]!, ++this.#runs);
    this.#edit(job.items[at]!);
    this.#cached.add(job.items[at]!);
    this.#used.set(this.#runs, listUsed(job.variables));
    job.running = undefined;
    job.journal.push(isCommitted ? { unstarted: at } : { end: at, result: { stdout: `${this.#runs}` } });
    if (isCommitted) job.results.set(at, this.#runs);
  }

  stop(job: Job, isPatient: boolean): void {
    if (job.running !== undefined && isPatient) this.#finish(job, job.running, true);
    if (job.running !== undefined) this.unnamed.add(job.items[job.running]!);
    job.isOpen = false;
    job.running = undefined;
  }

  #edit(item: string): void {
    this.#machine.edit(item);
    if (item >= 'd') this.#edited.add(item);
  }

  flush(): void {
    this.#cached.clear();
    for (const job of this.jobs) {
      const hasEnded = ({ boot, from }: Intent): boolean => boot === `${this.#machine.boot}` && from !== job.running;
      job.intents = job.intents.map((intent) => (hasEnded(intent) ? { ...intent, pending: [] } : intent));
    }
  }

  /** With `hasEdited`, the signal meets the running items after their edit. */
  shutDown(hasEdited: boolean): void {
    this.loseClients(true);
    for (const { items, running } of this.jobs) if (running !== undefined && hasEdited) this.#edit(items[running]!);
    this.look();
    this.flush();
    this.#machine.boot += 1;
  }

  cutPower(): void {
    for (const item of this.#cached) this.done.delete(item);
    this.#cached.clear();
    this.#machine.boot += 1;
    for (const job of this.jobs) if (readLeftovers(job).unflushed.length > 0) this.stop(job, false);
    this.loseClients(true);
  }

  /** A detached job names its interrupted item itself when it continues. */
  loseClients(isReboot: boolean): void {
    for (const job of this.jobs) if (job.isOpen && (isReboot || job.isDetached)) job.hasClient = false;
    for (const job of this.jobs) if (job.isDetached) job.running = undefined;
  }
}

const glob = fc.shuffledSubarray(['a', 'b', 'c', 'd', 'e'], { minLength: 1 });
/** Chooses one of the newest jobs. */
const withJob = (name: string, act: (world: World, job: Job) => void) =>
  fc
    .nat(2)
    .map((at) => [`${name} ${at}`, (world: World) => void (world.jobs[at] && act(world, world.jobs[at]))] as const);
const withGlob = (name: string, act: (world: World, items: string[]) => void) =>
  glob.map((items) => [`${name} ${items.join('')}`, (world: World) => act(world, items)] as const);
const always = (name: string, act: (world: World) => void) => fc.constant([name, act] as const);
const isRemembered = (world: World, job: Job): boolean =>
  world.hasLog && !job.isDeleted && selectHistoryJobs(world.jobs).includes(job);

const action = fc.oneof(
  { weight: 12, arbitrary: withJob('step', (world, job) => world.advance(job, true)) },
  { weight: 3, arbitrary: withJob('step without a commit', (world, job) => world.advance(job, false)) },
  { weight: 3, arbitrary: withGlob('resume', (world, items) => world.resume(items)) },
  withGlob('run', (world, items) => world.run(items, false)),
  withGlob('detach', (world, items) => world.run(items, true)),
  withJob('run again', (world, job) => world.run(job.items, false)),
  withJob('retry', (world, job) => isRemembered(world, job) && world.resume(job.items, job)),
  withJob('Ctrl-C', (world, job) => job.isOpen && world.stop(job, true)),
  withJob('hangup', (world, job) => job.isOpen && world.stop(job, false)),
  withJob('kill', (_, job) => (job.hasClient &&= job.isDetached)),
  withJob('delete', (_, job) => (job.isDeleted = job.isDeleted === true || (!job.isOpen && job.results.size > 2))),
  always('kill of all processes', (world) => world.loseClients(true)),
  fc.boolean().chain((hasEdited) => always(`shutdown ${hasEdited}`, (world) => world.shutDown(hasEdited))),
  always('power cut', (world) => world.cutPower()),
  always('flush', (world) => world.flush()),
  always('down', (world) => world.loseClients(false)),
  fc
    .constantFrom<Variables>(
      usual,
      { ...usual, TMUX: '1' },
      { ...usual, PATH: '/' },
      { ...usual, LR: '2' },
      { LR: '1' },
    )
    .chain((variables) => always(JSON.stringify(variables), (world) => (world.variables = variables))),
  always('jobs or results', (world) => world.look()),
  always('remove the log', (world) => (world.hasLog &&= world.jobs.some(({ isOpen }) => isOpen))),
);

it('keeps exactly the finished items, with their newest results, and repeats an interrupted one only with a note and an unchanged input', () =>
  fc.assert(
    fc.property(fc.array(action, { minLength: 20, maxLength: 80 }), (actions) => {
      const world = new World();
      for (const [, act] of actions) act(world);
    }),
    { numRuns: 1_000 },
  ));
