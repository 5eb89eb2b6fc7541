import type { Migration } from '../migration.js';
import { describeRelation, jobNo, partKind } from './readable-schema/describe.js';

const causes = `'retry', 'lost', 'speculation'`;

/** Records which items may have run more than once. */
export const repeats: Migration = {
  name: 'Repeats_1799625600000',
  statements: [
    `alter table open_parts add column repeat text not null default '' check (repeat in ('', ${causes}))`,
    `comment on column open_parts.repeat is
      'Empty unless the items may have run before, and may have had effects. Otherwise the cause, as in the table repeats.'`,
    `create table repeats (
      from_item bigint not null,
      to_item bigint not null,
      job_no integer not null,
      kind smallint not null,
      cause text not null check (cause in (${causes})),
      primary key (job_no, kind, from_item)
    )`,
    describeRelation(
      'table repeats',
      'Items that were started again after a run that may have had effects. The ranges of a job do not overlap.',
      {
        from_item: 'The index of the first item, from 0. For reduce, it is the bucket, and for other steps 0.',
        to_item: 'The index after the last item. For a step, it is from_item + 1.',
        job_no: jobNo,
        kind: partKind,
        cause:
          'retry: the item had failed. lost: its node or its result was lost. speculation: it was slow. Only the first is certain for each item of the range.',
      },
    ),
    'alter table jobs add column repeated json',
    `comment on column jobs.repeated is 'The sums of the rows of this job in the table repeats, as JSON. Null without such rows.'`,
    // Up to 0.4.0, a command outside a sandbox stored two retries that only a crash could use.
    `update jobs set retries = 0 where finished_at is null and spec like '%,"retriesOnlyCrashes":true%'`,
  ],
};
