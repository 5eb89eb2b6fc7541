/* The shop of the guides to NestJS, in a new project from the Nest CLI. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { listSteps, readPage } from '../pages/page.js';
import { writeFiles } from '../support/harness.js';
import { Project } from './project.js';

const steps = listSteps(
  [readPage('docs/guides/integrate/nestjs.md'), readPage('docs/guides/integrate/nestjs-jobs.md')].join('\n'),
);
const files = Object.fromEntries(steps.flatMap((step) => Object.entries(step.files)));
const provider = 'src/products/products.service.ts';
const rootModule = 'src/app.module.ts';

/** The table of the guide, a record of each run of the provider, and the time that a run takes (s). */
export const shopTables = `${/'(create table .*)'/.exec(steps[0]!.command)![1]};
  create table run (sku text, version int, address inet default inet_client_addr());
  create table pause as select 0.0 as seconds`;

/** Returns a file of the guides with one change. */
function patchFile(name: string, before: string, after: string): Record<string, string> {
  expect(files[name]).toContain(before);
  return { [name]: files[name]!.replace(before, after) };
}

/** Returns the rows of an upload as lines of CSV, sorted by their key. */
export const listRows = (upload: string, count: number): string[] =>
  Array.from({ length: count }, (_, n) => `${upload}-${100 + n},Étagère ${n} of ${upload},${3 * n},${n}`);

export const formatCsv = (rows: readonly string[]): string => `sku,name,price,cost\n${rows.join('\n')}\n`;

export class Shop extends Project {
  /** Adds a hook that installs the packages before the tests. */
  constructor() {
    super(join(createTestFolder(), 'shop'));
    needs('nest-project', 'psql', 'curl');
    beforeAll(async () => {
      execFileSync('cp', ['-a', process.env['DAS_TEST_NEST_PROJECT']!, this.folder]);
      await this.addClient();
    }, 300_000);
  }

  /** Builds a version in place. `options` replaces the options of `DasModule.forRoot`. */
  async build(version: number, options = '{ autoStart: false }'): Promise<void> {
    // The pause comes after the write, so that a fault makes the cluster repeat a row that is already saved.
    const record = `await this.database.query('insert into run values ($1, ${version})', [sku]);
    await this.database.query('select pg_sleep(seconds) from pause');
    return product;`;
    await writeFiles(this.folder, {
      ...files,
      ...patchFile(provider, 'return product;', record),
      ...patchFile(rootModule, 'forRoot()', `forRoot(${options})`),
    });
    await this.run(['node_modules/.bin/nest', 'build']);
  }
}

/**
 * Starts the built shop in the current folder of a shell, uploads a file, and expects its progress, its summary and its rows. The shell needs
 * `node`, `PORT`, `DATABASE_URL` of an empty database, and a way to the cluster. Resolves with the addresses that have saved rows.
 */
export async function expectImport(runLines: (lines: string) => Promise<string>): Promise<string[]> {
  const rows = listRows('a', 20);
  const output = await runLines(`
    psql -q "$DATABASE_URL" -c '${shopTables}'
    rm -f mail.log; : >log; printf '${formatCsv(rows)}' >products.csv
    node dist/main.js >log 2>&1 & shop=$!
    trap 'kill $shop || :; wait; cat log >&2' EXIT
    until curl -so /dev/null localhost:$PORT; do kill -0 $shop; sleep 0.2; done
    job=$(curl -sSf localhost:$PORT/imports -F file=@products.csv -F upload=a -F email=ada | cut -d '"' -f 4)
    curl -sSf --max-time 300 localhost:$PORT/imports/$job/progress | grep data | tail -1
    timeout 100 sh -c 'until grep -s saved mail.log; do sleep 0.2; done'
    psql -At -F , "$DATABASE_URL" -c 'select * from product order by sku' -c 'select distinct host(address) from run'`);
  const [progress, summary, ...lines] = output.trim().split('\n');
  expect(progress).toBe('data: {"state":"succeeded","done":20,"failed":0,"total":20}');
  expect(summary).toMatch(/^to ada: j-\w+ succeeded, saved 20 of 20$/);
  expect(lines.slice(0, rows.length)).toEqual(rows);
  return lines.slice(rows.length);
}
