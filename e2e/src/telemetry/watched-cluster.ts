import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { JobView } from '@das/contracts';
import { repository, until } from '../support/harness.js';

/** How a test reaches a cluster and the Prometheus that reads it. */
export interface WatchedAccess {
  /** Runs `das` with the arguments in a line of the shell, and resolves with its output. */
  das(words: string): Promise<string>;
  /** Runs a statement, and resolves with one line for each row. A space separates the columns. */
  selectRows(statement: string): Promise<string[]>;
  /** Sends a GET request for a path to Prometheus, and resolves with the body. */
  askPrometheus(path: string): Promise<string>;
}

interface QueryReply {
  readonly error?: string;
  readonly data: { readonly result: { metric: Record<string, string>; value: [number, string] }[] };
}

/** Containers on two busy cores are slow, and Compose scrapes only every 15 s (ms). */
const waitMs = 200_000;
const isJob = 'open_input is null';
const hasAttempt = `exists (select from attempt_history where job = jobs.id and outcome = 'running')`;

/** Pairs of a query for Prometheus and a statement with the same result. The plain sums would show any figure that is stored twice. */
const figures = [
  [
    'sum by (name, state) (das_jobs_ended_total) > 0',
    `select name, state, count(*) from jobs where finished_at is not null and ${isJob} group by name, state`,
  ],
  [
    'sum by (name) (das_jobs_items_failed_total) > 0',
    `select name, sum(to_item - from_item) from part_overview p join jobs on id = job where p.state = 'failed' and ${isJob} group by name`,
  ],
  [
    'round(1000 * sum by (name) (das_jobs_duration_seconds_sum))',
    `select name, sum(finished_at - created_at) from jobs where finished_at is not null and ${isJob} group by name`,
  ],
  [
    'sum by (name) (das_jobs_waiting) > 0',
    `select name, count(*) from jobs where finished_at is null and ${isJob} and not ${hasAttempt} group by name`,
  ],
] as const;

/** Runs a known mix of jobs on a cluster, and compares what Prometheus says with the database. */
export class WatchedCluster {
  constructor(private readonly access: WatchedAccess) {}

  /** Resolves with one line for each series: the values of its labels in the order of their names, and its value. */
  async query(expression: string): Promise<string[]> {
    const body = await this.access.askPrometheus(
      `/api/v1/query?${new URLSearchParams({ query: expression }).toString()}`,
    );
    const { error, data } = JSON.parse(body) as QueryReply;
    if (error !== undefined) throw new Error(`${expression}: ${error}`);
    return data.result.map(({ metric, value }) => [...Object.values(metric), value[1]].join(' ')).sort();
  }

  /** Waits until a query has this result. */
  async expectResult(expression: string, expected: readonly string[]): Promise<void> {
    let last: unknown;
    const matches = async (): Promise<boolean> => {
      last = await this.query(expression).catch(String);
      return JSON.stringify(last) === JSON.stringify([...expected].sort());
    };
    await until(expression, matches, waitMs).catch(() => undefined);
    expect({ [expression]: last }).toEqual({ [expression]: [...expected].sort() });
  }

  /** Waits until a rule fires. */
  expectAlert(name: string): Promise<void> {
    return this.expectResult(`group(ALERTS{alertname="${name}", alertstate="firing"})`, ['1']);
  }

  /** Runs a job that succeeds, one that fails, and one that succeeds with a failed item. */
  async runJobs(): Promise<void> {
    const ids = await Promise.all([
      this.#submit('good', `--range 0:4 --command 'echo {}'`),
      this.#submit('nightly', `--range 0:1 --retries 1 --command 'false {}'`),
      this.#submit('mixed', `--range 0:5 --retries 1 --tolerate 1 --command 'test {} != 2'`),
    ]);
    const open = `select id from jobs where finished_at is null and id in ('${ids.join("', '")}')`;
    await until('the jobs have ended', async () => (await this.access.selectRows(open)).length === 0, waitMs);
  }

  /** Occupies all slots, and submits three jobs that must wait. One of them is cancelled. */
  async fillSlots(slots: number): Promise<void> {
    await this.#submit('long', `--range 0:100 --command 'sleep 3000; echo {}'`);
    await this.expectResult('sum(das_executor_running)', [String(slots)]);
    const [first] = await Promise.all([1, 2, 3].map((n) => this.#submit('late', `--range 0:${n} --command 'echo {}'`)));
    await this.access.das(`cancel ${first}`);
  }

  /** Checks the figures after two calls of {@link runJobs} and one of {@link fillSlots}. */
  async expectFigures(): Promise<void> {
    const stored = await Promise.all(
      figures.map(async ([, statement]) => (await this.access.selectRows(statement)).sort()),
    );
    expect(stored).toEqual([
      ['good succeeded 2', 'late cancelled 1', 'mixed succeeded 2', 'nightly failed 2'],
      ['mixed 2', 'nightly 2'],
      expect.any(Array),
      ['late 2'],
    ]);
    for (const [index, [expression]] of figures.entries()) await this.expectResult(expression, stored[index]!);
    await this.expectResult('group by (name) (das_jobs_longest_wait_seconds{name!="pool"} > 0)', ['late 1']);
    await this.expectResult('sum(resets(das_jobs_ended_total[1h]))', ['0']);
  }

  /** Checks that the rules for jobs fire for these names, and no others. */
  expectJobAlerts(expected: readonly string[]): Promise<void> {
    return this.expectResult('count by (alertname, name) (ALERTS{name!="", alertstate="firing"})', expected);
  }

  /** Sends each query of the dashboard for Grafana, and checks that it has data for the last hour, except in these panels. */
  async expectPanels(mayBeEmpty: readonly string[] = []): Promise<void> {
    const text = readFileSync(join(repository, 'infra/grafana/dashboards/das-node.json'), 'utf8');
    const { panels } = JSON.parse(text) as { panels: { title: string; targets: { expr: string }[] }[] };
    for (const { title, targets } of panels)
      for (const { expr } of targets) {
        await this.query(expr);
        if (!mayBeEmpty.includes(title)) await this.expectResult(`group(count_over_time((${expr})[1h:1s]))`, ['1']);
      }
  }

  async #submit(name: string, words: string): Promise<string> {
    return (JSON.parse(await this.access.das(`run --detach --json --name ${name} ${words}`)) as JobView).id;
  }
}
