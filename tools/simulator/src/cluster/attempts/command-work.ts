import { type ItemFailure, findTimeSlice } from '@das/contracts';
import { MapRows, divideRest, toAttemptKey, toCrashOutcome, toPartOutcome } from '@das/executor-core';
import { planRecovery } from '@das/local-workspaces';
import { createFailure, encodeText, formatItem, mapLine } from '../../script.js';
import { submitterNode } from '../../workload.js';
import { type JournalFile, readJournal } from '../site/journal-folder.js';
import type { Workspace } from '../site/workspace.js';
import type { Worked } from '../site/part-records.js';
import type { AttemptRun, Work } from './attempt-run.js';
import { computeOutput, crashed } from './map-work.js';

/** Time between two calls of the file system (ms). It is long, so that faults happen between them. */
const stepMs = 3;

/** A workspace command. It takes the steps that `planRecovery` lists, and its items have effects. */
export class CommandWork implements Work {
  readonly #workspace: Workspace;
  readonly #journal: JournalFile;
  readonly #rows: MapRows;
  readonly #failures: ItemFailure[] = [];
  /** Whether each item that an earlier attempt has finished has failed. */
  readonly #recovered = new Map<number, boolean>();
  #item: number;
  #beganMs: number | undefined;
  #hasEnded = false;
  #continuesOthers = false;

  constructor(private readonly run: AttemptRun) {
    const { cluster, plan, assignment, executor } = run;
    const { tries, from } = assignment;
    // The nodes on shared storage reach the files over a network file system.
    const isFlushed = executor.process.name !== submitterNode;
    this.#workspace = cluster.site.openWorkspace(plan);
    this.#journal = this.#workspace.journals.create(toAttemptKey(assignment), assignment, isFlushed);
    this.#journal.append({ head: { tries, boot: isFlushed ? undefined : cluster.site.boot } });
    this.#rows = new MapRows(from);
    this.#item = from;
  }

  start(): void {
    this.#runAfter(stepMs, () => this.#recover());
  }

  countFinished(): number {
    return this.#item - this.run.assignment.from;
  }

  finishEarly(): void {
    if (this.countFinished() === 0) this.run.giveBack('abandoned');
    else this.#end();
  }

  crash(): void {
    const { assignment } = this.run;
    if (this.#beganMs === undefined || this.#hasEnded) return;
    this.#report(
      toCrashOutcome(
        {
          range: assignment,
          next: this.#item,
          failures: this.#failures,
          begunUpTo: this.#item + 1,
          mayHaveEffects: true,
        },
        { suspect: this.#item, describe: () => crashed },
      ),
    );
  }

  handleCommit({ done, failures }: Worked['outcome']): void {
    const accepted = { done, failed: failures.map(({ item }) => item) };
    this.#workspace.journals.shorten(this.#journal, accepted, this.#continuesOthers);
  }

  #recover(): void {
    const { cluster, assignment, executor } = this.run;
    const { site, mutation } = cluster;
    const { journals } = this.#workspace;
    const conflictingJournals = journals.listConflictingJournals(this.#journal);
    for (const rival of conflictingJournals) rival.isFenced = true;
    const findings = { journals: conflictingJournals.map(readJournal), boot: site.boot, isLost: false };
    const plan = mutation.wrapRecovery?.(planRecovery) ?? planRecovery;
    const { finished, notes } = plan(assignment, findings);
    for (const { end, isFailure } of finished) this.#recovered.set(end, isFailure === true);
    const publish = this.#workspace.prepareNote(notes.flatMap(({ items }) => items));
    site.confirmAttempt(executor.process, this.run.getRef(), (isLive) => {
      if (this.run.stopped) return;
      if (!isLive) return this.run.giveBack('staleAttempt');
      publish();
      this.#continuesOthers = finished.length + notes.length > 0;
      this.#beganMs = executor.process.readClock();
      this.#startItem();
    });
  }

  #startItem(): void {
    const { to } = this.run.assignment;
    const timeSlice = findTimeSlice(this.run.assignment);
    while (this.#item < to && this.#recovered.has(this.#item))
      this.#addResult(this.#recovered.get(this.#item) === true);
    const isOver = this.countFinished() > 0 && this.#measureBusyMs() >= (timeSlice?.runMs ?? Infinity);
    if (this.#item === to || isOver) return this.#end();
    this.#journal.append({ start: this.#item, text: '' });
    this.#runAfter(stepMs, () => this.#runItem());
  }

  #runItem(): void {
    const { cluster, plan, assignment } = this.run;
    const item = this.#item;
    if (this.#journal.isFenced && cluster.mutation.ignoresStopFile !== true) {
      this.#journal.append({ unstarted: item });
      return this.countFinished() === 0 ? this.run.refuse() : this.#end();
    }
    this.#workspace.start(item);
    this.#runAfter(plan.msPerItem, () => {
      const isFailure = (plan.raises.get(item) ?? 0) > assignment.tries;
      this.#workspace.end(item, isFailure);
      this.#journal.append({ end: item, isFailure, result: {} });
      this.#addResult(isFailure);
      this.#startItem();
    });
  }

  #addResult(isFailure: boolean): void {
    const { input } = this.run.spec;
    const text = formatItem((input.kind === 'range' ? input.from : 0) + this.#item, false);
    if (isFailure) {
      this.#failures.push(createFailure(this.#item));
      this.#rows.skip();
    } else this.#rows.add(1, encodeText(`${mapLine(text)}\n`));
    this.#item += 1;
  }

  #end(): void {
    const { assignment } = this.run;
    const busyMs = this.#measureBusyMs();
    const outcome = toPartOutcome(assignment, this.#item, this.#failures);
    this.#report(divideRest(outcome, assignment, busyMs, findTimeSlice(assignment) ?? { partMs: busyMs }));
  }

  #report(outcome: Worked['outcome']): void {
    this.#hasEnded = true;
    this.run.handleResult({ outcome, output: computeOutput(this.#rows.finish()) });
  }

  #runAfter(ms: number, step: () => void): void {
    this.run.runAfter(ms, () => this.#hasEnded || step());
  }

  #measureBusyMs(): number {
    const now = this.run.executor.process.readClock();
    return now - (this.#beganMs ?? now);
  }
}
