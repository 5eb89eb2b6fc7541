/* Plays random sequences of what people do against the pure rules of a series, and compares them with a plain set of finished items. */
import type { JobState, Variables } from '@das/contracts';
import { type JournalRecord, findLeftovers, formatJournal, parseJournal } from '@das/execution';
import { type EarlierFacts, SeriesMatch, decideSearch, isRival } from '@das/store';
import { type Member, compareEnvironments, selectMemory, selectRivals } from '@das/workspace';
import fc from 'fast-check';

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
  running?: number | undefined;
}

function readLeftovers({ journal, items }: Job) {
  const found = {
    ...parseJournal(formatJournal([{ head: { tries: 0 } }, ...journal])),
    name: '',
    from: 0,
    to: items.length,
  };
  return findLeftovers({ journals: [found], boot: '', isLost: false }, items.length);
}

function toFacts(job: Job): EarlierFacts {
  const { finished, interrupted } = readLeftovers(job);
  const state: JobState = job.isOpen ? 'running' : 'cancelled';
  const spec = { input: { kind: 'blocks' }, command: { perItem: true }, options: {} } as EarlierFacts['record']['spec'];
  return {
    entry: { ...(finished.length > 0 && { finished: 'object' }), ...(interrupted.length > 0 && { interrupted }) },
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
  const environment = { digests: variables, umask: 0, folderInode: '' };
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
    const isRefused = selectRivals(this.jobs).some((job) => isRival(toFacts(job)) && createMatch(items, job).hasClaims);
    expect(isRefused).toBe(this.jobs.some((job) => job.isOpen && job.items.some((item) => items.includes(item))));
    if (isRefused) return;
    // The person has asked for these items, and a missing log forgets all others.
    for (const item of items) this.unnamed.delete(item);
    if (!this.hasLog) [this.done, this.unnamed].forEach((known) => known.clear());
    this.#add(items, new Map(), isDetached, !this.hasLog);
    this.hasLog = true;
  }

  resume(items: readonly string[], retried?: Job): void {
    this.look();
    if (retried?.isOpen === true) return void (retried.hasClient = true);
    if (!this.hasLog) return this.run(items, false);
    const found = this.#search(items, retried);
    if (found === 'changed')
      return expect(this.jobs.some((job) => listUsed(job.variables) !== listUsed(this.variables))).toBe(true);
    if (found === 'deleted') return expect(this.jobs.some(({ isDeleted }) => isDeleted)).toBe(true);
    const isTaken = (job: Job) =>
      job.isOpen && job.items.some((item, at) => items.includes(item) && !job.results.has(at));
    expect(found === 'rival').toBe(this.jobs.some(isTaken));
    if (found === 'rival') return;
    for (const [at, item] of items.entries()) {
      if (found.kept.has(at) || !found.isStopped)
        expect([item, found.kept.get(at)]).toEqual([item, this.done.get(item)]);
      if (found.isStopped && !found.kept.has(at)) [this.done, this.unnamed].forEach((known) => known.delete(item));
    }
    for (const run of found.kept.values()) expect(this.#used.get(run)).toBe(listUsed(this.variables));
    this.#add(items, found.kept, false, false);
  }

  #search(items: readonly string[], retried: Job | undefined) {
    if (differs(retried ?? this.jobs[0], this.variables)) return 'changed';
    const [match, kept] = [createMatch(items), new Map<number, number>()];
    let search = { hasSource: false, awaitsRetried: retried !== undefined };
    for (const job of selectMemory(this.jobs)) {
      const step = decideSearch(job.isDeleted ? undefined : toFacts(job), search);
      if (step === 'refuse') return 'deleted';
      if (step === 'stop') return { kept, isStopped: true };
      const before = kept.size;
      if (step === 'read') this.#read(createMatch(items, job, match), job, kept);
      if (kept.size > before && differs(job, this.variables)) return 'changed';
      if (step === 'read' && isRival(toFacts(job)) && match.findUnfinished() !== undefined) return 'rival';
      search = {
        hasSource: search.hasSource || step === 'read',
        awaitsRetried: search.awaitsRetried && job !== retried,
      };
    }
    return { kept, isStopped: false };
  }

  #read(match: SeriesMatch, job: Job, kept: Map<number, number>): void {
    const { finished, interrupted } = job.isOpen ? { finished: [], interrupted: [] } : readLeftovers(job);
    for (const [at, result] of [
      ...job.results,
      ...finished.map(({ end, result }) => [end, Number(result.stdout)] as const),
    ]) {
      const item = match.finish(at);
      if (item !== undefined) kept.set(item, result);
    }
    for (const { item, text } of interrupted) if (match.findRepeat(item) !== undefined) this.unnamed.delete(text);
  }

  #add(items: readonly string[], results: Map<number, number>, isDetached: boolean, isFirst: boolean): void {
    const facts = { isOpen: results.size < items.length, hasClient: true, hasJustRun: false, isDetached, isFirst };
    this.jobs.unshift({
      ...facts,
      job: `j-${this.jobs.length}`,
      items,
      results,
      journal: [],
      variables: this.variables,
    });
  }

  /** Starts the next item of a job, or completes the running item. */
  advance(job: Job, isCommitted: boolean): void {
    if (!job.isOpen || !job.hasClient) return;
    if (job.running !== undefined) return this.#finish(job, job.running, isCommitted);
    const ended = new Set(readLeftovers(job).finished.map(({ end }) => end));
    const next = job.items.findIndex((_, at) => !job.results.has(at) && !ended.has(at));
    if (next < 0) return this.stop(job, true);
    if (job.hasStarted !== true) job.items.forEach((item, at) => job.results.has(at) || this.done.delete(item));
    expect([job.items[next], this.unnamed.has(job.items[next]!)]).toEqual([job.items[next], false]);
    [job.hasStarted, job.running] = [true, next];
    job.journal.push({ start: next, text: job.items[next]! });
  }

  #finish(job: Job, at: number, isCommitted: boolean): void {
    this.done.set(job.items[at]!, ++this.#runs);
    this.#used.set(this.#runs, listUsed(job.variables));
    job.running = undefined;
    job.journal.push(isCommitted ? { unstarted: at } : { end: at, result: { stdout: `${this.#runs}` } });
    if (isCommitted) job.results.set(at, this.#runs);
  }

  stop(job: Job, isPatient: boolean): void {
    if (job.running !== undefined && isPatient) this.#finish(job, job.running, true);
    if (job.running !== undefined) this.unnamed.add(job.items[job.running]!);
    [job.isOpen, job.running] = [false, undefined];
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
  world.hasLog && !job.isDeleted && selectMemory(world.jobs).includes(job);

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
  always('reboot', (world) => world.loseClients(true)),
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

it('keeps exactly the finished items, with their newest results, and names each interrupted one before it runs again', () =>
  fc.assert(
    fc.property(fc.array(action, { minLength: 20, maxLength: 80 }), (actions) => {
      const world = new World();
      for (const [, act] of actions) act(world);
    }),
    { numRuns: 1_000 },
  ));
