import { mkdtemp, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type JobView, api } from '@das/contracts';
import { ProblemError } from '@das/api-client';
import { type Gate, waitForHeldParts } from '../../support/gate.js';
import { lines, script, sleepy, until, writeFiles } from '../../support/harness.js';
import { type Servers, listOthers, machines } from './servers.js';

/** Timeout for a job to end after the last fault (ms). */
const endMs = 240_000;

/** Waits for the end of a job, also while the cluster does not reply. @throws ProblemError if the cluster does not know the job. */
export async function waitForJob(servers: Servers, machine: string, job: string): Promise<JobView> {
  const look = () =>
    servers
      .rest(machine)
      .call(api.getJob, { job })
      .then(
        (view) => view.finishedAt !== undefined && view,
        (error: unknown) => error instanceof ProblemError && error.status === 404 && error,
      );
  const ended = await until<JobView | ProblemError>(`job ${job} has ended`, look, endMs);
  if (ended instanceof ProblemError) throw ended;
  return ended;
}

/** Submits a small job every 3 s, and remembers those that the cluster has acknowledged. */
export class SmallJobs {
  /** The machines that get the requests, in turn. */
  contacts: readonly string[] = machines;
  readonly #acknowledged = new Map<string, number>();
  readonly #requests: Promise<void>[] = [];
  readonly #timer = setInterval(() => this.submit(), 3_000);

  constructor(private readonly servers: Servers) {}

  submit(): void {
    const item = this.#requests.length;
    const rest = this.servers.rest(this.contacts[item % this.contacts.length]!);
    const record = ({ id }: JobView): void => void this.#acknowledged.set(id, item);
    // A request without an acknowledgement promises nothing.
    this.#requests.push(
      rest.submit({ code: script(sleepy(0)), input: { range: [item, item + 1] } }).then(record, () => undefined),
    );
  }

  /** Waits until a job is acknowledged that is submitted from now on. */
  async waitForNext(): Promise<void> {
    const next = this.#requests.length;
    await until(
      'a new job is acknowledged',
      async () => [...this.#acknowledged.values()].some((item) => item >= next),
      endMs,
    );
  }

  /** Stops the requests, and checks on `machine` that every acknowledged job exists and has its result. */
  async expectAll(machine: string): Promise<void> {
    clearInterval(this.#timer);
    await Promise.all(this.#requests);
    for (const [job, item] of this.#acknowledged) {
      const { state, failure } = await waitForJob(this.servers, machine, job);
      expect({ job, state, failure }).toEqual({ job, state: 'succeeded' });
      expect(await this.servers.ask(machine, (rest) => rest.results(job))).toBe(`${item * 2}\n`);
    }
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
  }
}

const files = 60;
const freeFiles = 12;
const createCountScript = (gate: Gate): string => `import os, time
def map(file):
    if file["name"] >= "${getName(freeFiles)}":
        ${gate.wait}
    with open(file["name"] + ".size", "w") as out:
        out.write(str(len(file["text"])))
    return len(file["text"])
`;
/** Each tenth file is too large for an item, so it is an object. */
const getSize = (index: number): number => index + (index % 10 === 0 ? 300_000 : 1);
const getName = (index: number): string => `${100 + index}.txt`;

/** Starts `das run` with input and output files, and resolves when `contact` holds a part. The returned function checks its end. */
export async function startFileJob(servers: Servers, contact: string, gate: Gate): Promise<() => Promise<void>> {
  const folder = await mkdtemp(servers.site.getHome('job-'));
  const indexes = Array.from({ length: files }, (_, index) => index);
  const inputs = indexes.map((index) => [`in/${getName(index)}`, 'x'.repeat(getSize(index))] as const);
  await writeFiles(folder, { 'count.py': createCountScript(gate), ...Object.fromEntries(inputs) });
  const code = join(folder, 'count.py');
  const input = join(folder, 'in');
  const output = join(folder, 'out');
  const options = ['--set', 'items-per-part=2', '--read', gate.folder, '--set', 'speculative-attempts=off'];
  const das = servers.das(contact, 'run', '--sandbox', code, '--files', input, '--output-dir', output, ...options);
  const [, job = ''] = await das.printed(/^job (j-\w+)$/m);
  await das.printed(/^[1-9]\d*\/\d+ items/m);
  await waitForHeldParts(servers.rest(contact), job, contact, freeFiles);
  return async () => {
    if ((await das.ended) !== 0) throw new Error(`das run failed: ${das.out()}`);
    expect(await servers.ask(listOthers(contact)[0]!, (rest) => rest.results(job))).toBe(lines(files, getSize));
    const written = await Promise.all(indexes.map((index) => readFile(join(output, `${getName(index)}.size`), 'utf8')));
    expect(written.map(Number)).toEqual(indexes.map(getSize));
  };
}
